// SPDX-License-Identifier: Apache-2.0
// The set view: its progress, its pipeline and its tasks.

import { find, get, path, post, remove } from "../api.js";
import {
  ago,
  code,
  count,
  facts,
  make,
  makeButton,
  note,
  pairsOf,
  plural,
  section,
  show,
  state,
} from "../dom.js";
import { commandOf } from "../tasks/call.js";
import { retryOptionsButton } from "../tasks/retry.js";
import {
  hasEnded,
  idColumn,
  isHeldUp,
  kCancelsLaterStages,
  kStatuses,
  nodesOf,
  outcomeOf,
  programOf,
  taskState,
} from "../tasks/table.js";
import { checkSection } from "../trust/check.js";
import { isInDoubt, setWarnings } from "../trust/doubt.js";
import { levelColumn } from "../trust/levels.js";
import { repairButton } from "../trust/repair.js";
import { dangerButton } from "../ui/dialogs.js";
import { address, goTo, itemLink, viewLink } from "../ui/links.js";
import { filterForm, pagedList } from "../ui/lists.js";
import { pipelineSection } from "./pipeline.js";
import { setName, setProgress, timeLeft } from "./progress.js";
import { saveResults } from "./results.js";
import { retryPipeline, retrySet } from "./retry.js";
import { summaryReader, summarySection } from "./summary.js";

/**
 * @param {Api.Set} set
 * @param {Api.TaskInfo | undefined} first Its first task. A set itself names no program.
 */
function describe(set, first) {
  /** @param {"pending" | "running" | "failed" | "cancelled"} status */
  const counted = (status) =>
    set[status] && viewLink(path("sets", set.set_id), { status }, count(set[status]));
  return facts([
    ["State", state(set.status)],
    ["Program", first && programOf(first)],
    ["Completed", setProgress(set)],
    ["Time left", timeLeft(set)],
    ["Running", counted("running")],
    ["Waiting", counted("pending")],
    ["Not submitted yet", set.submitted < set.tasks && count(set.tasks - set.submitted)],
    [
      "Never submitted",
      set.never_submitted && `${count(set.never_submitted)}. Submit the set again to run them.`,
    ],
    ["Failed", counted("failed")],
    ["Cancelled", counted("cancelled")],
    ["Results changed by repairs", set.results_changed && count(set.results_changed)],
    ["Given up", set.given_up],
    ["Submitted", ago(set.created_at)],
    ["Last change", ago(set.updated_at)],
    ["Owner", set.owner],
  ]);
}

/** @param {Api.Set} set */
function changes(set) {
  const target = path("sets", set.set_id);
  if (set.status === "running") {
    return dangerButton("Cancel", {
      title: `Cancel ${setName(set)}`,
      text: set.repairing
        ? "Its repairs and its unfinished tasks are cancelled. Rows that were being repaired keep their old results, which stay in doubt."
        : `Its waiting and running tasks are cancelled. ${kCancelsLaterStages} Completed tasks keep their results.`,
      verb: "Cancel the set",
      act: () => post(`${target}/cancel`),
    });
  }
  const retried = [set.failed && "failed", set.cancelled && "cancelled"]
    .filter(Boolean)
    .join(" and ");
  return [
    set.completed < set.tasks &&
      makeButton(`Run the ${retried || "remaining"} tasks again`, () =>
        retrySet(`${target}/retry`),
      ),
    set.completed < set.tasks &&
      retryOptionsButton(set, (options, withDependents) =>
        withDependents ? retryPipeline(set, options) : retrySet(`${target}/retry`, options),
      ),
    dangerButton("Delete", {
      title: `Delete ${setName(set)}`,
      text: `This deletes the set and its ${plural(set.tasks, "task")}, with all results and receipts.`,
      verb: "Delete the set",
      act: () => remove(target).then(() => goTo("sets")),
    }),
  ];
}

/** @type {(set: Api.Set, doubt: import("../trust/doubt.js").Doubt, session: Session) => Content} */
function doubts(set, doubt, session) {
  if (!isInDoubt(doubt)) return null;
  if (hasEnded(set)) return [setWarnings(doubt), session.maySubmit && repairButton(set)];
  const next = set.repairing
    ? "A row keeps its old result until its repair has succeeded."
    : "The set can be repaired once it has ended.";
  return [setWarnings(doubt), note(next)];
}

/**
 * Returns why the first unfinished task of a set waits, if it is held up or no task runs.
 * @param {Api.Set} set
 */
async function readObstacle(set) {
  const ofPending = set.pending > 0 ? await readObstacleOfFirst(set, "pending") : null;
  return ofPending ?? (set.running > 0 ? readObstacleOfFirst(set, "running") : null);
}

/**
 * @param {Api.Set} set
 * @param {"pending" | "running"} status
 */
async function readObstacleOfFirst(set, status) {
  const task = await readFirstTask(set, { status });
  if (!task) return null;
  /** @type {Api.Explanation | null} */
  const explained = await find(path("tasks", task.task_id, "explain"));
  if (!explained || (set.running > 0 && !isHeldUp(explained))) return null;
  return `Task #${task.set_index}: ${explained.explanation}`;
}

/** @type {(set: Api.Set, filter?: {status?: string}) => Promise<Api.TaskInfo | undefined>} */
async function readFirstTask(set, filter = {}) {
  const query = { ...filter, limit: 1, outputs: "false" };
  /** @type {Api.TaskList} */
  const { items } = await get(path("sets", set.set_id, "tasks"), query);
  return items[0];
}

/** @type {(place: Place) => View} */
export function openSet(place) {
  const { id, session } = place;
  const about = make("div", { class: "panel" });
  const actions = make("div", { class: "actions" });
  const [warnings, totals, waiting] = [make("div", { role: "status" }), make("div"), make("div")];
  const recentSummary = summaryReader();
  const pipeline = pipelineSection(session);
  const check = checkSection(path("sets", id), true, session);
  /** @type {Column<Api.TaskInfo>[]} */
  const columns = [
    { name: "Task", cell: (task) => itemLink("tasks", task.task_id, `#${task.set_index}`) },
    { name: "State", cell: taskState },
    {
      name: "Program and parameters",
      kind: "wraps",
      cell: (task) => [
        commandOf(task),
        make("small", { class: "soft" }, pairsOf(task.parameters).join(", ")),
      ],
    },
    { name: "Result", cell: outcomeOf },
    { name: "Node", aside: true, cell: nodesOf },
    levelColumn,
    idColumn,
  ];
  const tasks = pagedList(place, {
    label: "Tasks",
    target: path("sets", id, "tasks"),
    defaults: { outputs: "false" },
    columns,
    key: (task) => task.task_id,
    none: "No tasks yet.",
  });
  const filters = filterForm(place, { status: { label: "State", options: kStatuses } });
  /** @type {Api.TaskInfo | undefined} */
  let first;

  /** @param {Api.Set} set */
  async function drawSummary(set) {
    /** @param {import("../trust/doubt.js").Doubt} doubt */
    const warn = (doubt) =>
      show(
        warnings,
        [doubt.suspect, doubt.suspect_inputs, doubt.suspect_sources, set.status, !set.repairing],
        () => doubts(set, doubt, session),
      );
    // Only a set that has ended counts its own suspect rows.
    if (hasEnded(set)) warn(set);
    const summary = await recentSummary(set);
    if (!hasEnded(set)) warn(summary ?? {});
    show(totals, summary, () => summary && summarySection(summary));
  }
  return {
    title: "Set",
    actions,
    content: [
      note("Set ", code(id)),
      warnings,
      about,
      waiting,
      check.element,
      totals,
      pipeline.element,
      section("Tasks", filters, tasks.content),
    ],
    get follows() {
      return ["task", "probation", ...check.follows()];
    },
    async refresh() {
      /** @type {Api.Set} */
      const set = await get(path("sets", id));
      if (set.set_id !== id) return location.replace(address(path("sets", set.set_id)));
      first ??= await readFirstTask(set);
      place.rename(setName(set));
      const hasResults = set.completed + set.failed > 0;
      const hasCompleted = set.completed > 0;
      show(
        actions,
        [set.status, hasCompleted, set.failed > 0, set.cancelled > 0, !set.repairing],
        () => [
          hasResults && makeButton("Save the results", () => saveResults(set.set_id)),
          session.maySubmit && [hasCompleted && check.button, changes(set)],
        ],
      );
      show(about, [set, first?.task_id], () => describe(set, first));
      const [obstacle] = await Promise.all([
        readObstacle(set),
        drawSummary(set),
        hasCompleted && check.refresh(),
        tasks.refresh(),
        pipeline.refresh(set),
      ]);
      show(waiting, obstacle, () => obstacle && section("Waiting for", make("p", {}, obstacle)));
    },
  };
}
