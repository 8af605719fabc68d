// SPDX-License-Identifier: Apache-2.0
// Tables of work, in which a row is a task or a whole set.

import { find, get, path } from "../api.js";
import { ago, duration, make, pairsOf, shortId, state, words } from "../dom.js";
import { setName, setProgress } from "../sets/progress.js";
import { doubtMarks } from "../trust/doubt.js";
import { levelColumn } from "../trust/levels.js";
import { itemLink, programLink } from "../ui/links.js";
import { ownerColumn } from "../ui/lists.js";
import { clipped, commandOf, jobLink } from "./call.js";

export const kUnfinished = ["pending", "running", "verifying"];
export const kEnded = ["completed", "failed", "cancelled"];
export const kStatuses = [...kUnfinished, ...kEnded];
export const kCancelsLaterStages =
  "Later stages of a pipeline that need the results are cancelled too.";
// The server scans about 10,000 records per request and returns a cursor to continue from.
const kCallsForAPage = 5;

/** @type {(work: Work) => work is Api.Set} */
export const isSet = (work) => !("task_id" in work);
/** @param {Work} work */
export const idOf = (work) => (isSet(work) ? work.set_id : work.task_id);
/** @param {Work} work */
export const kindOf = (work) => (isSet(work) ? "sets" : "tasks");
/** @param {Work} work */
export const hasEnded = (work) => !kUnfinished.includes(work.status);

/**
 * Links to work by its name. A task without one is known by what it runs.
 * @param {Work} work
 */
export function workLink(work) {
  if (isSet(work) || work.name) return itemLink(kindOf(work), idOf(work), nameOf(work));
  return itemLink("tasks", work.task_id, [commandOf(work), work.set_id && ` #${work.set_index}`]);
}

/** @param {Work} work */
export function nameOf(work) {
  if (isSet(work)) return setName(work);
  return `${work.name ?? shortId(work.task_id)}${work.set_id ? ` #${work.set_index}` : ""}`;
}

/** @param {Api.TaskInfo} task */
export const taskState = (task) => [
  state(task.status),
  doubtMarks(task),
  task.repair_of && [" ", itemLink("tasks", task.repair_of, make("small", {}, "a repair"))],
  task.repaired_as && [" ", itemLink("tasks", task.repaired_as, make("small", {}, "replaced"))],
];

/**
 * Returns whether the task needs a further node that the mesh does not have, waits for a node to
 * download or compile its program, or cannot reach a checkpoint before its nodes end.
 * @param {Api.Explanation} explained
 */
export const isHeldUp = ({ waiting_for: reason, nodes_missing: missing, preparing, ...rest }) =>
  reason === "eligible_nodes" ||
  rest.advised_checkpoint_gas !== undefined ||
  (reason === "result" && (missing !== undefined || preparing !== undefined));

/** @param {Api.TaskInfo} task */
export function nodesOf(task) {
  const [first, ...others] = new Set(task.assigned_nodes);
  return first && [itemLink("nodes", first), others.length > 0 && ` and ${others.length} more`];
}

/** @param {Api.TaskInfo} task */
export const programOf = (task) =>
  task.task_type === "zk_proof" && task.verification.circuit_id
    ? itemLink("circuits", task.verification.circuit_id, "a circuit")
    : programLink(task.module_id, task.program);

/**
 * Returns what tells a row from others of the same name.
 * @param {Work} work
 */
function particularsOf(work) {
  if (isSet(work)) return "set";
  const parameters = clipped(pairsOf(work.parameters).join(", "));
  const parts = [work.name && commandOf(work), jobLink(work), parameters].filter(Boolean);
  return parts.map((part, index) => [index > 0 && "; ", part]);
}

/**
 * Returns a few words on how far the work is, or how it ended.
 * @param {Work} work
 */
export function outcomeOf(work) {
  if (isSet(work)) return setProgress(work);
  const { failure, result, progress, checkpoints: saved } = work;
  if (failure?.reason === "exit_code" && result) return `exit code ${result.exit_code}`;
  if (work.status === "cancelled") return null;
  if (failure) return words(failure.reason);
  if (work.success_codes && work.status === "completed" && result)
    return `exit code ${result.exit_code}`;
  if (work.reused_from) return "reused";
  if (work.status === "completed" && result) return `ran for ${duration(result.execution_time_ms)}`;
  // With checkpoints, `progress` covers only one stretch.
  if (saved) return saved.count > 0 && `${duration(1_000 * saved.time_used_sec)} of work saved`;
  return !hasEnded(work) && progress != null && `${Math.floor(100 * progress)} %`;
}

/** @type {Column<Work>} */
export const idColumn = {
  name: "Id",
  aside: true,
  cell: (work) => make("code", { class: "id" }, shortId(idOf(work))),
};

/** @type {(session: Session) => Column<Work>[]} */
export const workColumns = (session) => [
  {
    name: "Name",
    kind: "wraps",
    cell: (work) => [workLink(work), make("small", { class: "soft" }, particularsOf(work))],
  },
  { name: "State", cell: (work) => (isSet(work) ? state(work.status) : taskState(work)) },
  { name: "Result", cell: outcomeOf },
  { name: "Node", aside: true, cell: (work) => !isSet(work) && nodesOf(work) },
  levelColumn,
  ...ownerColumn(session),
  { name: "Submitted", aside: true, cell: (work) => ago(work.created_at) },
  idColumn,
];

/**
 * Fetches a page of matching tasks. This may take several requests if matches are rare.
 * @param {import("../api.js").Query} query
 * @param {number} limit
 */
export async function readTasks(query, limit, calls = kCallsForAPage) {
  /** @type {Api.TaskList} */
  const page = { items: [], next_cursor: null };
  for (let call = 0; call < calls && page.items.length < limit; ++call) {
    const cursor = page.next_cursor ?? query.cursor;
    /** @type {Api.TaskList} */
    const part = await get("tasks", {
      ...query,
      cursor,
      // The overview links to these tasks, so they must be found beneath any number of others.
      partial: query.waiting_for ? null : "true",
      limit: limit - page.items.length,
    });
    page.items.push(...part.items);
    page.next_cursor = part.next_cursor;
    if (!page.next_cursor) break;
  }
  return page;
}

/**
 * Fetches a page of the newest work, with each set in place of its tasks.
 * @type {(query: import("../api.js").Query, limit: number) => Promise<ListPage<Work>>}
 */
export async function readWork(query, limit) {
  // The first request finds a set even if its first task is beyond the reach of one scan.
  let { items, next_cursor: cursor } = await readTasks(query, limit, 1);
  const rows = new Map(items.map((task) => [task.set_id ?? task.task_id, task]));
  if (!items.some((task) => task.set_id)) return { items, next_cursor: cursor };
  if (cursor && rows.size < limit) {
    const rest = await readTasks({ ...query, cursor, first_of_sets: "true" }, limit - rows.size, 1);
    for (const task of rest.items) rows.set(task.set_id ?? task.task_id, task);
    cursor = rest.next_cursor;
  }
  /** @type {Api.SetList} */
  const newest = await get("sets", { limit });
  /** @type {(task: Api.TaskInfo) => Promise<Work>} */
  const fold = async (task) => {
    if (!task.set_id) return task;
    const listed = newest.items.find((set) => set.set_id === task.set_id);
    return listed ?? (await find(path("sets", task.set_id))) ?? task;
  };
  return { items: await Promise.all([...rows.values()].map(fold)), next_cursor: cursor };
}
