// SPDX-License-Identifier: Apache-2.0
// The task view: its status, the reason it is waiting, each node's answer, and the result.

import { get, Problem, path, post, remove, statusOf } from "../api.js";
import {
  ago,
  bytes,
  code,
  count,
  duration,
  facts,
  gasCount,
  level,
  make,
  makeButton,
  makeTable,
  note,
  pairsOf,
  plural,
  section,
  shortHash,
  shortId,
  show,
  textBlock,
  words,
} from "../dom.js";
import { inviteButtons } from "../nodes/invite.js";
import { receiptSection } from "../receipts/receipt.js";
import { pipelineSection } from "../sets/pipeline.js";
import { retryPipeline } from "../sets/retry.js";
import { checkSection } from "../trust/check.js";
import { isInDoubt, taskWarnings } from "../trust/doubt.js";
import { requestedOf } from "../trust/levels.js";
import { repairButton } from "../trust/repair.js";
import { dangerButton, inform } from "../ui/dialogs.js";
import { address, goTo, itemLink, programName, viewLink, withCommas } from "../ui/links.js";
import { redraw } from "../ui/redraw.js";
import { functionOf, jobLink } from "./call.js";
import { partialButton } from "./partial.js";
import { readRequest } from "./request.js";
import { growingLog, resultSections, savedLogSection } from "./result.js";
import { retryNotes, retryOptionsButton } from "./retry.js";
import { findOtherView, isAmbiguous, readByShortId } from "./search.js";
import {
  hasEnded,
  idOf,
  isHeldUp,
  isSet,
  kindOf,
  nameOf,
  outcomeOf,
  programOf,
  taskState,
} from "./table.js";
import { isCounted, judgementOf, timelineSection } from "./timeline.js";

const kRereadBytesPerMs = 100;

/** @param {string} id */
const nodeLink = (id) => itemLink("nodes", id);

/** @type {(gas: number, outcome: string, limit: number) => string} */
const gasOf = (gas, outcome, limit) =>
  isCounted(gas, outcome, limit) ? gasCount(gas) : "not counted";

/** @type {(task: Api.TaskInfo) => Fact[]} */
function checkpointFacts({ checkpoints: saved }) {
  if (!saved) return [];
  return [
    ["Checkpoints", `${count(saved.count)}, one every ${gasCount(saved.interval_gas)} gas`],
    [
      "Last saved",
      saved.verified_at && [ago(saved.verified_at), `, at ${gasCount(saved.gas_used)} gas`],
    ],
    ["Saved state", saved.state && bytes(saved.state.size)],
    ["Can be resumed until", saved.resumable && new Date(saved.resumable.until).toLocaleString()],
    [
      "Resumed from",
      saved.resumed_from && itemLink("tasks", saved.resumed_from, shortId(saved.resumed_from)),
    ],
  ];
}

/** @type {(task: Api.TaskInfo, gasLimit: number) => Content} */
function summary(task, gasLimit) {
  const ran = task.result;
  const segment = task.segment_index ?? task.set_index ?? 0;
  const hasExited = task.status === "completed" || task.failure?.reason === "exit_code";
  return facts([
    ["State", taskState(task)],
    [
      "Progress",
      !hasEnded(task) &&
        (task.checkpoints
          ? outcomeOf(task)
          : task.progress != null && level(task.progress, 1, outcomeOf(task))),
    ],
    ...checkpointFacts(task),
    ["Program", programOf(task)],
    ["Node", withCommas([...new Set(task.assigned_nodes)].map(nodeLink))],
    ["Set", task.set_id && itemLink("sets", task.set_id, `task ${task.set_index} of its set`)],
    ["Job", jobLink(task)],
    ["Parameters", pairsOf(task.parameters).join(", ")],
    ["Segment", task.segments && `${segment + 1} of up to ${count(task.segments)}`],
    ["Progress of the run", task.run_progress],
    ["Continued by", task.next_segment && itemLink("tasks", task.next_segment, "the next segment")],
    [
      "Result reused from",
      task.reused_from && itemLink("tasks", task.reused_from, shortId(task.reused_from)),
    ],
    [
      "Run again as",
      task.retried_as && itemLink("tasks", task.retried_as, shortId(task.retried_as)),
    ],
    ["Repair of", task.repair_of && itemLink("tasks", task.repair_of, shortId(task.repair_of))],
    ["Tags", withCommas(pairsOf(task.tags).map((tag) => viewLink("tasks", { tag }, tag)))],
    ["Submitted", ago(task.created_at)],
    ["Last change", ago(task.updated_at)],
    ["Ran for", ran && duration(ran.execution_time_ms)],
    ["Gas", ran && gasOf(ran.gas_used, task.failure?.reason ?? "ok", gasLimit)],
    ["Exit code", hasExited && ran?.exit_code],
    ["Owner", task.owner],
    ["Verification requested", requestedOf(task)],
    ["Verification reached", task.verification_level],
    ["Quorum", task.quorum_not_drawn && "not drawn, so colluding nodes could fill it more easily"],
    ["Runs started", task.attempts],
  ]);
}

/** @type {(explained: Api.Explanation, session: Session) => Content} */
function waiting(explained, session) {
  /** @type {Fact[]} */
  const obstacles = explained.constraints
    .filter((each) => each.nodes_removed > 0)
    .map((each) => [`Ruled out by ${words(each.constraint)}`, plural(each.nodes_removed, "node")]);
  return section(
    "Waiting for",
    make("p", { class: "sentence" }, explained.explanation),
    facts([
      ["Eligible nodes", `${count(explained.nodes_eligible)} of ${count(explained.nodes_total)}`],
      ["Being prepared on", explained.preparing?.join(", ")],
      ["Tasks ahead of it", explained.position != null && count(explained.position)],
      ["Not before", explained.not_before && ago(explained.not_before)],
      ...obstacles,
    ]),
    explained.nodes_total === 0 && make("p", { class: "actions" }, inviteButtons(session)),
  );
}

/**
 * Returns why a task is waiting, or null if it has started on all the nodes that it needs.
 * @param {Api.TaskInfo} task
 */
async function readExplanation({ task_id: id, status }) {
  if (status !== "pending" && status !== "running") return null;
  /** @type {Api.Explanation} */
  const explained = await get(path("tasks", id, "explain"));
  return status === "pending" || isHeldUp(explained) ? explained : null;
}

/** @type {(task: Api.TaskInfo, gasLimit: number) => Content} */
function answers(task, gasLimit) {
  /** @type {Column<Api.TaskAnswer>[]} */
  const columns = [
    { name: "Node", kind: "wraps", cell: (answer) => nodeLink(answer.node_id) },
    { name: "Judged", cell: (answer) => judgementOf(answer.judgement, answer.status) },
    { name: "Ended", cell: (answer) => words(answer.status) },
    {
      name: "Output",
      aside: true,
      cell: (answer) =>
        make("code", { title: answer.output_sha256 }, shortHash(answer.output_sha256)),
    },
    { name: "Gas", aside: true, cell: (answer) => gasOf(answer.gas_used, answer.status, gasLimit) },
  ];
  const table = makeTable("Answers", columns, (answer) => answer.epoch);
  table.show(task.answers, "");
  return section(
    "Answers",
    table.element,
    task.answers.some((answer) => answer.judgement === "inconclusive") &&
      make(
        "p",
        { class: "soft" },
        "An inconclusive answer was not confirmed, but an honest node could have given it. It counts neither for nor against its node.",
      ),
  );
}

/** @param {Api.TaskInfo} task */
async function readGasLimit({ task_id: id }) {
  /** @type {Api.TaskSettings} */
  const { limits } = await get(path("tasks", id, "settings"));
  return limits.gas;
}

/** @param {Api.TaskFailure} failure */
function failure({ reason, detail }) {
  return section(
    reason === "cancelled" ? "Why it was cancelled" : "Why it failed",
    textBlock("Reason", [make("strong", { class: "bad" }, words(reason)), detail && `: ${detail}`]),
  );
}

/** @type {(target: string, options?: object) => Promise<void>} */
async function retry(target, options) {
  try {
    /** @type {Api.TaskInfo} */
    const again = await post(`${target}/retry`, options);
    const notes = retryNotes(again.retry);
    const link = itemLink("tasks", again.task_id, "Open the new task");
    if (notes.length > 0) inform("Retried with warnings", [notes, link]);
    else goTo("tasks", again.task_id);
  } catch (error) {
    if (!(error instanceof Problem && error.errors[0]?.pointer.startsWith("/after/"))) throw error;
    inform(
      "The task was not run again",
      "An earlier stage did not complete, or was deleted. Run the pipeline again from that stage.",
    );
  }
}

/** @param {Api.TaskInfo} task */
const canBeChecked = (task) =>
  task.status === "completed" && task.task_type !== "federated_learning";

/** @param {Api.TaskInfo} task */
function changes(task) {
  const target = path("tasks", task.task_id);
  if (!hasEnded(task)) {
    return dangerButton("Cancel it", {
      title: `Cancel ${nameOf(task)}`,
      text: "It loses its progress, and tasks that need its result are cancelled too.",
      verb: "Cancel the task",
      act: () => post(`${target}/cancel`),
    });
  }
  return [
    task.task_type !== "federated_learning" &&
      makeButton(task.set_id ? "Run it again outside its set" : "Run it again", () =>
        retry(target),
      ),
    task.task_type !== "federated_learning" &&
      task.status !== "completed" &&
      retryOptionsButton(task, (options, withDependents) =>
        withDependents ? retryPipeline(task, options) : retry(target, options),
      ),
    !task.set_id &&
      dangerButton("Delete", {
        title: `Delete ${nameOf(task)}`,
        text: "This deletes the task with its result, its log and its receipt.",
        verb: "Delete the task",
        act: () => remove(target).then(() => goTo("tasks")),
      }),
  ];
}

/**
 * Reads a task. If `id` is only the start of an id, or names something else, goes to the right
 * address instead, because a receipt is compared with the id in the address.
 * @type {(id: string) => Promise<Api.TaskInfo | null>}
 */
async function readTask(id) {
  try {
    const work = await readByShortId(id);
    const isShort = idOf(work) !== id && idOf(work).startsWith(id.toLowerCase());
    if (!isSet(work) && !isShort) return work;
    location.replace(address(path(kindOf(work), idOf(work))));
  } catch (error) {
    const view = statusOf(error) === 404 && !isAmbiguous(error) && (await findOtherView(id));
    if (!view) throw error;
    location.replace(address(view));
  }
  return null;
}

/** @type {(place: Place) => View} */
export function openTask({ id, session, rename }) {
  const about = make("div", { class: "panel" });
  const told = make("p", { class: "unseen", role: "status" });
  const actions = make("div", { class: "actions" });
  const [outcome, live, request, evidence] = [make("div"), make("div"), make("div"), make("div")];
  const results = make("div", {}, outcome, live);
  const timeline = timelineSection(id);
  const pipeline = pipelineSection(session);
  const check = checkSection(path("tasks", id), false, session);
  const stop = new AbortController();
  /** @type {Api.TaskInfo | null} */
  let ended = null;
  let rereadAt = 0;
  let requestOf = "";
  let gasLimit = 0;

  /** @type {(task: Api.TaskInfo, explained: Api.Explanation | null) => void} */
  function draw(task, explained) {
    show(told, task.status, (status) => `The task is ${status}.`);
    show(
      actions,
      hasEnded(task),
      () => session.maySubmit && [canBeChecked(task) && check.button, changes(task)],
    );
    // All parts are drawn from the same response, so that the receipt is compared with what is shown.
    const shown = { ...task, result: null, ran: task.result?.execution_time_ms };
    show(about, shown, () => summary(task, gasLimit));
    // A selection in the live log moves on to the final one.
    redraw(results, () => {
      drawLiveLog(task);
      show(outcome, [shown, explained], () => [
        taskWarnings(task),
        session.maySubmit &&
          isInDoubt(task) &&
          hasEnded(task) &&
          !task.set_id &&
          !task.repaired_as &&
          repairButton(task),
        explained && waiting(explained, session),
        task.failure && failure(task.failure),
        partialButton(task),
        task.result && resultSections(task, task.result),
        task.checkpoints && savedLogSection(task.checkpoints),
      ]);
    });
  }

  /** @param {Api.TaskInfo} task */
  function drawLiveLog(task) {
    if (hasEnded(task) && task.result) {
      stop.abort();
      live.replaceChildren();
    } else if (
      !live.firstChild &&
      (hasEnded(task) ? task.attempts > 0 : task.status === "running")
    ) {
      live.append(growingLog(id, stop));
    }
  }

  /** @param {Api.TaskInfo} task */
  async function drawDetails(task) {
    try {
      if (canBeChecked(task) && (await check.refresh())) {
        // A check can make the task suspect, and adds to its timeline.
        rereadAt = 0;
        timeline.expire();
      }
      await timeline.refresh(gasLimit);
      // The files of earlier stages arrive just before a task starts.
      if (requestOf !== task.status) {
        const asked = await readRequest(task);
        redraw(request, () => request.replaceChildren(asked));
      }
      requestOf = task.status;
      if (!task.set_id) await pipeline.refresh(task);
    } finally {
      // This is drawn last, so that the parts above do not move its buttons.
      show(evidence, { ...task, result: null, retried_as: null }, () => [
        task.answers.length > 0 && answers(task, gasLimit),
        task.receipt_id && receiptSection(id, task),
      ]);
    }
  }

  async function refresh() {
    // An ended task can still become suspect or be retried. Its result can have many megabytes, so
    // a larger one is read less often. In between, a small request finds out whether it was deleted.
    if (Date.now() >= rereadAt) ended = null;
    if (ended) await get(path("tasks", id, "explain"));
    const task = ended ?? (await readTask(id));
    if (!task) return;
    if (!ended && hasEnded(task)) {
      ended = task;
      rereadAt = Date.now() + JSON.stringify(task).length / kRereadBytesPerMs;
    }
    const runs = !task.name && (functionOf(task) || task.program || programName(task.module_id));
    rename(runs ? `${await runs} ${nameOf(task)}` : nameOf(task));
    gasLimit ||= await readGasLimit(task);
    draw(task, await readExplanation(task));
    await drawDetails(task);
  }
  return {
    title: "Task",
    actions,
    content: [
      note("Task ", code(id)),
      told,
      about,
      check.element,
      results,
      timeline.element,
      pipeline.element,
      request,
      evidence,
    ],
    get follows() {
      return ["task", "node", "probation", ...check.follows()];
    },
    refresh,
    close: () => stop.abort(),
  };
}
