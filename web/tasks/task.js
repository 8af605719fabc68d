// SPDX-License-Identifier: Apache-2.0
// The task view: its status, the reason it is waiting, each node's answer, and the result.

import { find, get, Problem, path, post, remove, statusOf } from "../api.js";
import {
  ago,
  code,
  count,
  duration,
  facts,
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
  state,
  textBlock,
  words,
} from "../dom.js";
import { inviteButtons } from "../nodes/invite.js";
import { receiptSection } from "../receipts/receipt.js";
import { pipelineSection } from "../sets/pipeline.js";
import { dangerButton, inform } from "../ui/dialogs.js";
import { address, goTo, itemLink, programName, viewLink, withCommas } from "../ui/links.js";
import { readRequest } from "./request.js";
import { growingLog, resultSections } from "./result.js";
import { hasEnded, lacksNodes, nameOf, outcomeOf, programOf, taskState } from "./table.js";

/** @param {string} id */
const nodeLink = (id) => itemLink("nodes", id);

/** @param {Api.TaskInfo} task */
function summary(task) {
  const ran = task.result;
  const segment = task.segment_index ?? task.set_index ?? 0;
  const hasExited = task.status === "completed" || task.failure?.reason === "exit_code";
  return facts([
    ["State", taskState(task)],
    [
      "Progress",
      !hasEnded(task) && task.progress != null && level(task.progress, 1, outcomeOf(task)),
    ],
    ["Program", programOf(task)],
    ["Node", withCommas([...new Set(task.assigned_nodes)].map(nodeLink))],
    ["Set", task.set_id && itemLink("sets", task.set_id, `task ${task.set_index} of its set`)],
    ["Parameters", pairsOf(task.parameters).join(", ")],
    ["Segment", task.segments && `${segment + 1} of up to ${count(task.segments)}`],
    ["Progress of the run", task.run_progress],
    ["Continued by", task.next_segment && itemLink("tasks", task.next_segment, "the next segment")],
    [
      "Result reused from",
      task.reused_from && itemLink("tasks", task.reused_from, shortId(task.reused_from)),
    ],
    ["Tags", withCommas(pairsOf(task.tags).map((tag) => viewLink("tasks", { tag }, tag)))],
    ["Submitted", ago(task.created_at)],
    ["Last change", ago(task.updated_at)],
    ["Ran for", ran && duration(ran.execution_time_ms)],
    ["Gas", ran && count(ran.gas_used)],
    ["Exit code", hasExited && ran?.exit_code],
    ["Owner", task.owner],
    ["Verification", task.verification.referee ? "refereed quorum" : task.verification.mode],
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

/** @param {Api.TaskInfo} task */
const suspicion = ({ retry_id: retryId }) =>
  make(
    "p",
    { class: "warning" },
    "This result rests on the word of a node that was later caught with a wrong result.",
    retryId && [" It was run again as ", itemLink("tasks", retryId, shortId(retryId)), "."],
  );

/**
 * Returns why a task is waiting, or null if it is running on all the nodes that it needs.
 * @param {Api.TaskInfo} task
 */
async function readExplanation({ task_id: id, status }) {
  if (status !== "pending" && status !== "running") return null;
  /** @type {Api.Explanation} */
  const explained = await get(path("tasks", id, "explain"));
  return status === "pending" || lacksNodes(explained) ? explained : null;
}

/** @param {Api.TaskAnswer} answer */
const judgementOf = ({ judgement, status }) =>
  judgement === "accepted" && status !== "ok"
    ? state("failed", "counted as a failure")
    : state(judgement);

/** @param {Api.TaskInfo} task */
function answers(task) {
  /** @type {Column<Api.TaskAnswer>[]} */
  const columns = [
    { name: "Node", kind: "wraps", cell: (answer) => nodeLink(answer.node_id) },
    { name: "Judged", cell: judgementOf },
    { name: "Ended", cell: (answer) => words(answer.status) },
    {
      name: "Output",
      aside: true,
      cell: (answer) =>
        make("code", { title: answer.output_sha256 }, shortHash(answer.output_sha256)),
    },
    { name: "Gas", aside: true, cell: (answer) => count(answer.gas_used) },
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

/** @param {Api.TaskFailure} failure */
function failure({ reason, detail, attempts }) {
  const runs = attempts.map((each) =>
    make(
      "li",
      {},
      nodeLink(each.node_id),
      `: ${words(each.reason)}`,
      each.detail && ` – ${each.detail}`,
    ),
  );
  return section(
    reason === "cancelled" ? "Why it was cancelled" : "Why it failed",
    textBlock("Reason", [make("strong", { class: "bad" }, words(reason)), detail && `: ${detail}`]),
    runs.length > 0 && make("ul", {}, runs),
  );
}

/** @param {string} target */
async function retry(target) {
  try {
    /** @type {Api.TaskInfo} */
    const again = await post(`${target}/retry`);
    goTo("tasks", again.task_id);
  } catch (error) {
    if (!(error instanceof Problem && error.errors[0]?.pointer.startsWith("/after/"))) throw error;
    inform(
      "The task was not run again",
      "An earlier stage did not complete, or was deleted. Run the pipeline again from that stage.",
    );
  }
}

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
 * Reads a task. If `id` is only the start of an id, or that of a set, goes to the right address
 * instead, because a receipt is compared with the id in the address.
 * @type {(id: string) => Promise<Api.TaskInfo | null>}
 */
async function readTask(id) {
  try {
    /** @type {Api.TaskInfo} */
    const task = await get(path("tasks", id));
    if (task.task_id === id || !task.task_id.startsWith(id.toLowerCase())) return task;
    location.replace(address(path("tasks", task.task_id)));
  } catch (error) {
    if (statusOf(error) !== 404 || !(await find(path("sets", id)))) throw error;
    location.replace(address(path("sets", id)));
  }
  return null;
}

/** @type {(place: Place) => View} */
export function openTask({ id, session, rename }) {
  const about = make("div", { class: "panel" });
  const told = make("p", { class: "unseen", role: "status" });
  const actions = make("div", { class: "actions" });
  const [outcome, live, request, evidence] = [make("div"), make("div"), make("div"), make("div")];
  const pipeline = pipelineSection(session);
  const stop = new AbortController();
  /** @type {Api.TaskInfo | null} */
  let ended = null;
  let requestOf = "";

  /** @type {(task: Api.TaskInfo, explained: Api.Explanation | null) => void} */
  function draw(task, explained) {
    show(told, task.status, (status) => `The task is ${status}.`);
    show(actions, hasEnded(task), () => session.maySubmit && changes(task));
    if (hasEnded(task)) {
      stop.abort();
      live.replaceChildren();
    } else if (task.status === "running" && !live.firstChild) {
      live.append(growingLog(id, stop));
    }
    // All parts are drawn from the same response, so that the receipt is compared with what is shown.
    const shown = { ...task, result: null, ran: task.result?.execution_time_ms };
    show(about, shown, () => summary(task));
    show(outcome, [shown, explained], () => [
      task.suspect && suspicion(task),
      explained && waiting(explained, session),
      task.failure && failure(task.failure),
      task.result && resultSections(task, task.result),
    ]);
  }

  /** @param {Api.TaskInfo} task */
  async function drawDetails(task) {
    try {
      // The files of earlier stages arrive just before a task starts.
      if (requestOf !== task.status) request.replaceChildren(await readRequest(task));
      requestOf = task.status;
      if (!task.set_id) await pipeline.refresh(task);
    } finally {
      // This is drawn last, so that the parts above do not move its buttons.
      show(evidence, { ...task, result: null }, () => [
        task.answers.length > 0 && answers(task),
        task.receipt_id && receiptSection(id, task),
      ]);
    }
  }

  async function refresh() {
    // An ended task is read once, because its output can have many megabytes. After that, a small
    // request finds out whether it was deleted.
    if (ended) await get(path("tasks", id, "explain"));
    const task = ended ?? (await readTask(id));
    if (!task) return;
    if (hasEnded(task)) ended = task;
    rename(task.name ? nameOf(task) : `${await programName(task.module_id)} ${nameOf(task)}`);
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
      outcome,
      live,
      pipeline.element,
      request,
      evidence,
    ],
    follows: ["task", "node"],
    refresh,
    close: () => stop.abort(),
  };
}
