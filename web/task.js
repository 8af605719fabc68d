// SPDX-License-Identifier: Apache-2.0
// The task view: its status, the reason it is waiting, each node's answer, and the result.

import { get, path, post } from "./api.js";
import {
  ago,
  count,
  duration,
  facts,
  make,
  makeButton,
  makeTable,
  section,
  shortHash,
  show,
  state,
} from "./dom.js";
import { receiptSection } from "./receipt.js";
import { growingLog, resultSections } from "./result.js";

const kEnded = ["completed", "failed", "cancelled"];

/** @param {string} id */
const nodeLink = (id) => make("a", { href: `#/nodes/${encodeURIComponent(id)}` }, id);

/** @param {string} tag */
const tagLink = (tag) => make("a", { href: `#/tasks?tag=${encodeURIComponent(tag)}` }, tag);

/** @param {Api.TaskInfo} task */
function summary(task) {
  const ran = task.result;
  const segment = task.segment_index ?? task.set_index ?? 0;
  const tags = Object.entries(task.tags ?? {}).map((tag) => tag.join("="));
  return facts([
    ["Name", task.name],
    [
      "Set",
      task.set_id &&
        make("a", { href: `#/sets/${task.set_id}` }, `task ${task.set_index} of its set`),
    ],
    ...Object.entries(task.parameters ?? {}),
    ["Segment", task.segments && `${segment + 1} of up to ${count(task.segments)}`],
    ["Of the run", task.run_progress],
    [
      "Continued by",
      task.next_segment && make("a", { href: `#/tasks/${task.next_segment}` }, "the next segment"),
    ],
    ["Tags", tags.length > 0 && tags.map((tag) => [tagLink(tag), " "])],
    ["State", state(task.status)],
    [
      "Progress",
      task.progress != null &&
        make("progress", { value: task.progress }, `${Math.floor(100 * task.progress)} %`),
    ],
    ["Submitted", ago(task.created_at)],
    ["Last change", ago(task.updated_at)],
    ["Ran for", ran && duration(ran.execution_time_ms)],
    ["Gas", ran && count(ran.gas_used)],
    ["Exit code", ran && String(ran.exit_code)],
    ["Owner", task.owner],
    ["Type", task.task_type.replaceAll("_", " ")],
    ["Priority", String(task.priority)],
    ["Seed", task.seed != null && String(task.seed)],
    ["Verification", task.verification.referee ? "refereed quorum" : task.verification.mode],
    [
      "Program",
      make(
        "a",
        { href: `#/tasks?module_id=${encodeURIComponent(task.module_id)}` },
        make("code", {}, shortHash(task.module_id)),
      ),
    ],
    ["Runs started", String(task.attempts)],
  ]);
}

/** @param {Api.Explanation} explained */
function waiting(explained) {
  /** @type {Fact[]} */
  const obstacles = explained.constraints
    .filter((each) => each.nodes_removed > 0)
    .map((each) => [
      `Ruled out by ${each.constraint.replaceAll("_", " ")}`,
      `${count(each.nodes_removed)} nodes`,
    ]);
  return section(
    "Waiting for",
    make(
      "p",
      { class: "sentence" },
      explained.explanation ?? explained.waiting_for.replaceAll("_", " "),
    ),
    facts([
      ["Eligible nodes", `${count(explained.nodes_eligible)} of ${count(explained.nodes_total)}`],
      ["Being prepared on", explained.preparing?.join(", ")],
      ["Comes after", explained.after?.join(", ")],
      ["Tasks ahead of it", explained.position != null && count(explained.position)],
      ["Not before", explained.not_before && ago(explained.not_before)],
      ...obstacles,
    ]),
  );
}

/** @param {Api.TaskInfo} task */
function answers(task) {
  /** @type {Column<Api.TaskAnswer>[]} */
  const columns = [
    { name: "Node", cell: (answer) => nodeLink(answer.node_id) },
    { name: "Judged", cell: (answer) => state(answer.judgement) },
    { name: "Ended", cell: (answer) => answer.status.replaceAll("_", " ") },
    {
      name: "Output",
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
      `: ${each.reason.replaceAll("_", " ")}`,
      each.detail && ` – ${each.detail}`,
    ),
  );
  return section(
    "Why it failed",
    make("p", {}, make("strong", {}, reason.replaceAll("_", " ")), detail && `: ${detail}`),
    runs.length > 0 && make("ul", {}, runs),
  );
}

/**
 * @param {Place} place
 * @returns {View}
 */
export function openTask({ id, session }) {
  const main = make("div");
  const told = make("p", { class: "unseen", role: "status" });
  const actions = make("p", { class: "actions" });
  const rest = make("div");
  const live = make("div");
  const stop = new AbortController();
  const cancel = async () => {
    await post(path("tasks", id, "cancel"));
    await refresh();
  };
  const retry = async () => {
    /** @type {Api.TaskInfo} */
    const again = await post(path("tasks", id, "retry"));
    location.hash = `#/tasks/${again.task_id}`;
  };
  async function refresh() {
    /** @type {Api.TaskInfo} */
    const task = await get(path("tasks", id));
    const ended = kEnded.includes(task.status);
    show(told, task.status, (status) => `The task is ${status}.`);
    if (ended) {
      stop.abort();
      live.replaceChildren();
    } else if (task.status === "running" && !live.firstChild) {
      live.append(growingLog(id, stop));
    }
    /** @type {Api.Explanation | null} */
    const explained = ended ? null : await get(path("tasks", id, "explain"));
    // Both parts are drawn from the same response, so that the receipt is compared with what is shown.
    const shown = { ...task, result: null, ran: task.result?.execution_time_ms };
    show(main, shown, () => summary(task));
    const repeatable = ended && task.task_type !== "federated_learning";
    show(actions, [ended, repeatable], () => [
      repeatable && session.maySubmit && makeButton("Run it again", retry),
      !ended && session.maySubmit && makeButton("Cancel it", cancel),
    ]);
    show(rest, [shown, explained], () => [
      explained && waiting(explained),
      task.failure && failure(task.failure),
      task.answers.length > 0 && answers(task),
      task.result && resultSections(task, task.result),
      task.receipt_id && receiptSection(id.toLowerCase(), task),
    ]);
  }
  return {
    title: "Task",
    content: [
      make("p", { class: "soft" }, make("code", {}, id)),
      make("div", { class: "panel" }, told, main, actions),
      rest,
      live,
    ],
    follows: ["task"],
    refresh,
    close: () => stop.abort(),
  };
}
