// SPDX-License-Identifier: Apache-2.0
// The task list, with filters and pagination.

import { get } from "./api.js";
import { ago, duration, make, makeTable, shortHash, shortId, state } from "./dom.js";
import { filterForm, ownerColumn, pager } from "./lists.js";

const kPage = 50;
export const kStatuses = ["pending", "running", "verifying", "completed", "failed", "cancelled"];
const kTypes = ["wasm_execution", "computation", "zk_proof", "federated_learning"];
// The server scans about 10,000 records per request and returns a cursor to continue from.
const kCallsForAPage = 5;

/** @param {Api.TaskInfo} task */
function nodesOf(task) {
  const [first, ...others] = [...new Set(task.assigned_nodes)];
  if (!first) return "";
  return [
    make("a", { href: `#/nodes/${encodeURIComponent(first)}` }, first),
    others.length ? ` and ${others.length} more` : "",
  ];
}

/**
 * Returns a short description of a task's status.
 * @param {Api.TaskInfo} task
 */
function outcomeOf(task) {
  if (task.failure) return task.failure.reason.replaceAll("_", " ");
  if (task.progress != null) return `${Math.floor(100 * task.progress)} %`;
  return task.result ? duration(task.result.execution_time_ms) : "";
}

/**
 * @param {string} label
 * @param {Session} session
 */
export function taskTable(label, session) {
  /** @type {Column<Api.TaskInfo>[]} */
  const columns = [
    { name: "State", cell: (task) => state(task.status) },
    {
      name: "Task",
      cell: (task) =>
        make(
          "a",
          { href: `#/tasks/${task.task_id}`, title: task.task_id },
          task.name ?? shortId(task.task_id),
        ),
    },
    { name: "Result", cell: outcomeOf },
    { name: "Node", aside: true, cell: nodesOf },
    {
      name: "Program",
      aside: true,
      cell: (task) =>
        make(
          "a",
          {
            href: `#/tasks?module_id=${encodeURIComponent(task.module_id)}`,
            title: task.module_id,
          },
          shortHash(task.module_id),
        ),
    },
    ...ownerColumn(session),
    { name: "Submitted", cell: (task) => ago(task.created_at) },
  ];
  return makeTable(label, columns, (task) => task.task_id);
}

/**
 * Fetches a page of matching tasks. This may take several requests if matches are rare.
 * @param {Record<string, string>} query
 */
async function readPage(query) {
  /** @type {Api.List<Api.TaskInfo>} */
  const page = { items: [], next_cursor: query.cursor };
  for (let call = 0; call < kCallsForAPage && page.items.length < kPage; ++call) {
    /** @type {Api.List<Api.TaskInfo>} */
    const part = await get("tasks", {
      ...query,
      cursor: page.next_cursor,
      limit: kPage - page.items.length,
    });
    page.items.push(...part.items);
    page.next_cursor = part.next_cursor;
    if (!page.next_cursor) break;
  }
  return page;
}

/**
 * @param {Place} place
 * @returns {View}
 */
export function openTasks({ query, session }) {
  const filters = filterForm("tasks", query, {
    status: { label: "State", options: kStatuses },
    task_type: { label: "Type", options: kTypes },
    module_id: { label: "Program", placeholder: "sha256:…" },
    name: { label: "Name" },
    tag: { label: "Tag", placeholder: "key=value" },
    id: { label: "Open by id" },
  });
  const table = taskTable("Tasks", session);
  const pages = pager("tasks", query);
  return {
    title: "Tasks",
    content: [filters, table.element, pages.element],
    follows: query.has("cursor") ? [] : ["task"],
    async refresh() {
      const page = await readPage(Object.fromEntries(query));
      table.show(
        page.items,
        page.next_cursor ? "None of the newest tasks match. Older ones may." : "No task matches.",
      );
      pages.show(page.next_cursor);
    },
  };
}
