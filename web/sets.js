// SPDX-License-Identifier: Apache-2.0
// Set views: the list, and a set's progress and failures.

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
  show,
  state,
} from "./dom.js";
import { filterForm, ownerColumn, pager } from "./lists.js";
import { kStatuses } from "./tasks.js";

const kPage = 50;

/** @param {Api.Set} set */
const ended = (set) => set.completed + set.failed + set.cancelled;

/** @param {Api.Set} set */
function progress(set) {
  const bar = make("progress", { max: set.tasks, value: ended(set), "aria-hidden": "true" });
  return make("span", { class: "level" }, bar, `${count(ended(set))} of ${count(set.tasks)}`);
}

/** @param {Api.Set} set */
const timeLeft = (set) => set.seconds_left != null && duration(1_000 * set.seconds_left);

/** @param {Api.Set} set */
const link = (set) =>
  make(
    "a",
    { href: `#/sets/${set.set_id}`, title: set.set_id },
    set.name || `…${set.set_id.slice(-8)}`,
  );

/**
 * @param {Place} place
 * @returns {View}
 */
export function openSets({ query, session }) {
  /** @type {Column<Api.Set>[]} */
  const columns = [
    { name: "Set", cell: link },
    { name: "State", cell: (set) => state(set.status) },
    { name: "Ended", cell: progress },
    { name: "Failed", cell: (set) => count(set.failed) },
    { name: "Time left", aside: true, cell: (set) => timeLeft(set) || "" },
    ...ownerColumn(session),
    { name: "Submitted", aside: true, cell: (set) => ago(set.created_at) },
  ];
  const table = makeTable("Sets", columns, (set) => set.set_id);
  const pages = pager("sets", query);
  return {
    title: "Sets",
    content: [table.element, pages.element],
    follows: ["task"],
    async refresh() {
      /** @type {Api.List<Api.Set>} */
      const page = await get("sets", { ...Object.fromEntries(query), limit: kPage });
      table.show(page.items, "No sets yet. Create one with vcp sets submit.");
      pages.show(page.next_cursor);
    },
  };
}

/** @param {Api.Set} set */
function describe(set) {
  const failed = { href: `#/sets/${set.set_id}?status=failed` };
  return facts([
    ["Name", set.name],
    ["State", state(set.status)],
    ["Ended", progress(set)],
    ["Time left", timeLeft(set)],
    ["Running", count(set.running)],
    ["Waiting", count(set.pending)],
    ["Completed", count(set.completed)],
    ["Failed", set.failed ? make("a", failed, count(set.failed)) : "0"],
    ["Cancelled", count(set.cancelled)],
    ["Given up", set.given_up],
    ["Submitted", ago(set.created_at)],
    ["Last change", ago(set.updated_at)],
    ["Owner", set.owner],
  ]);
}

/** @param {Api.TaskInfo} task */
const parametersOf = (task) =>
  Object.entries(task.parameters ?? {})
    .map((pair) => pair.join("="))
    .join(", ");

/**
 * @param {Place} place
 * @returns {View}
 */
export function openSet({ id, query, session }) {
  const about = make("div");
  const actions = make("p", { class: "actions" });
  /** @type {Column<Api.TaskInfo>[]} */
  const columns = [
    {
      name: "Task",
      cell: (task) =>
        make("a", { href: `#/tasks/${task.task_id}`, title: task.task_id }, String(task.set_index)),
    },
    { name: "State", cell: (task) => state(task.status) },
    { name: "Parameters", cell: parametersOf },
    { name: "Reason", cell: (task) => task.failure?.reason.replaceAll("_", " ") ?? "" },
  ];
  const tasks = makeTable("Tasks", columns, (task) => task.task_id);
  const filters = filterForm(`sets/${id}`, query, {
    status: { label: "State", options: kStatuses },
  });
  const pages = pager(`sets/${id}`, query);
  /** @param {string} verb */
  const act = (verb) => async () => {
    await post(path("sets", id, verb));
    await refresh();
  };
  async function refresh() {
    /** @type {Api.Set} */
    const set = await get(path("sets", id));
    const isRunning = set.status === "running";
    const canRetry = !isRunning && set.completed < set.tasks;
    show(actions, [isRunning, canRetry], () => [
      session.maySubmit && isRunning && makeButton("Cancel", act("cancel")),
      session.maySubmit && canRetry && makeButton("Run the failed tasks again", act("retry")),
    ]);
    show(about, set, describe);
    const chosen = { ...Object.fromEntries(query), limit: kPage };
    /** @type {Api.List<Api.TaskInfo>} */
    const page = await get(path("sets", id, "tasks"), chosen);
    tasks.show(page.items, query.size ? "No task matches." : "No tasks yet.");
    pages.show(page.next_cursor);
  }
  return {
    title: `Set …${id.slice(-8)}`,
    content: [
      make("div", { class: "panel" }, about, actions),
      section("Tasks", filters, tasks.element, pages.element),
    ],
    follows: ["task"],
    refresh,
  };
}
