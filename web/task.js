// SPDX-License-Identifier: Apache-2.0
// One task: how it stands, why it waits, who answered what, and what it gave.

import { get, path, post, request } from "./api.js";
import {
  ago,
  bytes,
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
import { follow } from "./live.js";
import { checkReceipt } from "./receipt.js";

const kEnded = ["completed", "failed", "cancelled"];
const kMostText = 100_000;
const kMostFiles = 200;

/** @param {string} id */
const nodeLink = (id) => make("a", { href: `#/nodes/${encodeURIComponent(id)}` }, id);

/** @param {string} tag */
const tagLink = (tag) => make("a", { href: `#/tasks?tag=${encodeURIComponent(tag)}` }, tag);

/**
 * @param {string} content
 * @param {string} what
 */
function text(content, what) {
  const cut = content.length > kMostText;
  return [
    make("pre", { tabindex: "0", "aria-label": what }, cut ? content.slice(0, kMostText) : content),
    cut && make("p", { class: "soft" }, `These are the first ${count(kMostText)} characters.`),
  ];
}

/**
 * @param {string} target
 * @param {string} name
 */
async function save(target, name) {
  const answer = await request("GET", target);
  const url = URL.createObjectURL(await answer.blob());
  make("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}

/** @param {Api.TaskInfo} task */
function summary(task) {
  const ran = task.result;
  const tags = Object.entries(task.tags ?? {}).map((tag) => tag.join("="));
  return facts([
    ["Name", task.name],
    [
      "Set",
      task.set_id &&
        make("a", { href: `#/sets/${task.set_id}` }, `task ${task.set_index} of its set`),
    ],
    ...Object.entries(task.parameters ?? {}),
    ["Segment", task.segments && `${(task.set_index ?? 0) + 1} of up to ${count(task.segments)}`],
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
    ["Verification", task.verification.mode],
    [
      "Program",
      make(
        "a",
        { href: `#/tasks?module_id=${encodeURIComponent(task.module_id)}` },
        make("code", {}, shortHash(task.module_id)),
      ),
    ],
    ["Runs begun", String(task.attempts)],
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
  return section("Answers", table.element);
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
 * @param {Api.TaskInfo} task
 * @param {Api.TaskFile[]} written
 */
function files(task, written) {
  /** @param {Api.TaskFile} file */
  const of = (file) => path("tasks", task.task_id, "files", ...file.path.split("/"));
  /** @type {Column<Api.TaskFile>[]} */
  const columns = [
    { name: "File", cell: (file) => file.path },
    { name: "Size", aside: true, cell: (file) => bytes(file.size) },
    {
      name: "Save",
      cell: (file) => makeButton("Save", () => save(of(file), file.path.replace(/.*\//s, ""))),
    },
  ];
  const table = makeTable("Files", columns, (file) => file.path);
  const shown = written.slice(0, kMostFiles);
  const size = written.reduce((sum, file) => sum + file.size, 0);
  table.show(shown, "");
  return section(
    "Files",
    table.element,
    shown.length < written.length &&
      make("p", { class: "soft" }, `These are the first ${count(kMostFiles)}.`),
    makeButton(`Save all, ${bytes(size)}`, () =>
      save(path("tasks", task.task_id, "files.tar"), `${task.task_id}.tar`),
    ),
  );
}

/**
 * @param {Api.TaskInfo} task
 * @param {Api.TaskResult} result
 */
function output(task, result) {
  const { output: encoded = "", output_text: plain, log, log_truncated: cut } = result;
  const written = result.files ?? [];
  const size = (encoded.length / 4) * 3 - (encoded.match(/=*$/)?.[0].length ?? 0);
  return [
    section(
      "Output",
      plain
        ? text(plain, "Output")
        : make(
            "p",
            { class: "soft" },
            size ? `${bytes(size)} that are not text.` : "It has no output.",
          ),
      size > 0 &&
        makeButton(`Save ${bytes(size)}`, () =>
          save(path("tasks", task.task_id, "output"), `${task.task_id}.output`),
        ),
    ),
    written.length > 0 && !task.next_segment && files(task, written),
    log &&
      section(
        "Log",
        text(log, "Log"),
        cut && make("p", { class: "soft" }, "The log was longer; this is its beginning."),
      ),
  ];
}

/**
 * The log of a running task, until `stop` is aborted.
 * @param {string} id
 * @param {AbortController} stop
 */
function growingLog(id, stop) {
  const log = make("pre", { tabindex: "0", "aria-label": "Log" });
  const element = section("Log", log);
  element.hidden = true;
  let text = "";
  /** @param {LiveEvent} event */
  const tell = ({ name, data }) => {
    if (name === "end") stop.abort();
    if (name !== "log") return;
    const atEnd = log.scrollTop + log.clientHeight >= log.scrollHeight - 4;
    const part = /** @type {{from: number, text: string}} */ (data);
    text = (part.from === 0 ? "" : text) + part.text;
    log.textContent = text;
    element.hidden = false;
    if (atEnd) log.scrollTop = log.scrollHeight;
  };
  follow(tell, stop.signal, path("tasks", id, "events"));
  return element;
}

const kVerdicts = { true: "✓ ", false: "✗ ", null: "? " };

/** @param {Api.TaskInfo} task */
function receipt(task) {
  const findings = make("ul", { class: "checks", role: "status" });
  const check = async () => {
    /** @type {[Api.Receipt, string]} */
    const [evidence, keys] = await Promise.all([
      get(path("tasks", task.task_id, "receipt")),
      fetch("/log/key").then((answer) => answer.text()),
    ]);
    const output = Uint8Array.from(atob(task.result?.output ?? ""), (each) => each.charCodeAt(0));
    const checks = await checkReceipt(evidence, output, keys);
    findings.replaceChildren(
      ...checks.map(({ text, holds }) =>
        make(
          "li",
          { class: holds === false && "bad" },
          kVerdicts[`${holds}`],
          text,
          holds === null && ": this browser cannot tell",
        ),
      ),
      make(
        "li",
        { class: "soft" },
        "The key comes from this server. Compare it with the one that you were given: ",
        make("code", {}, keys.trim()),
      ),
    );
  };
  return section(
    "Receipt",
    make("p", {}, make("code", {}, task.receipt_id)),
    window.isSecureContext
      ? makeButton("Verify it in this browser", check)
      : make(
          "p",
          { class: "soft" },
          "Browsers can verify receipts only on pages loaded over HTTPS or from this machine.",
        ),
    findings,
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
    show(main, { ...task, result: null, ran: task.result?.execution_time_ms }, () => summary(task));
    const repeatable = ended && task.task_type !== "federated_learning";
    show(actions, [ended, repeatable], () => [
      repeatable && session.maySubmit && makeButton("Run it again", retry),
      !ended && session.maySubmit && makeButton("Cancel it", cancel),
    ]);
    show(rest, [task.updated_at, task.status, explained], () => [
      explained && waiting(explained),
      task.failure && failure(task.failure),
      task.answers.length > 0 && answers(task),
      task.result && output(task, task.result),
      task.receipt_id && receipt(task),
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
