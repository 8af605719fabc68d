// SPDX-License-Identifier: Apache-2.0
// The progress and the failures of a Python job: the tasks of one map, pool or executor.

import { find, path } from "../api.js";
import { facts, make, makeTable, note, plural, section, shortId, show } from "../dom.js";
import { progressLevel } from "../sets/progress.js";
import { itemLink, viewLink } from "../ui/links.js";
import { clipped, functionOf, kJobTag } from "./call.js";
import { outcomeOf, readTasks } from "./table.js";

const kReadPerRefresh = 1_000;
// A job of this size is read whole each time, so that deleted tasks leave its counts.
const kSmallJob = 100;
const kShownFailures = 5;
const kShownFunctions = 3;
// Filters by time exclude their bound, and a change becomes visible a little after its time.
const kOverlapMs = 2_000;

/** @typedef {Api.TaskInfo & {message?: string}} Failed */

/**
 * Returns the job that a filter by tag selects, if any.
 * @param {string | null} tag
 */
export const jobIn = (tag) => (tag?.startsWith(`${kJobTag}=`) ? tag.slice(kJobTag.length + 1) : "");

/** @type {(place: Place, job: string) => {element: HTMLElement, refresh: () => Promise<void>, follows: () => string[]}} */
export function jobSummary(place, job) {
  const filter = { tag: `${kJobTag}=${job}` };
  const owner = place.query.get("owner");
  const census = makeCensus({ ...filter, owner });
  const about = make("div");
  /** @type {Column<Failed>[]} */
  const columns = [
    { name: "Task", cell: (task) => itemLink("tasks", task.task_id, shortId(task.task_id)) },
    { name: "Result", aside: true, cell: outcomeOf },
    { name: "Message", kind: "wraps", cell: (task) => task.message },
  ];
  const table = makeTable("Newest failures", columns, (task) => task.task_id);
  const all = viewLink("tasks", { ...filter, status: "failed" }, "List all failed tasks");
  const failures = section("Newest failures", table.element, note(all));
  failures.hidden = true;
  /** @type {Map<string, Failed>} */
  let failed = new Map();
  let isCounting = false;

  async function refresh() {
    const { counts, functions, failedIds, isComplete } = await census();
    isCounting = !isComplete;
    const more = functions.length > kShownFunctions ? ", …" : "";
    const names = functions.slice(0, kShownFunctions).join(", ") + more;
    place.rename(names ? `${names}: ${job}` : job);
    show(about, [counts, isComplete], () => [
      facts([["Progress", progressLevel(counts, counts.tasks)]]),
      note(
        isComplete ? "This counts" : "Still counting; this is the newest",
        ` ${plural(counts.tasks, "task")}. The program may yet submit more.`,
        /^(pool|loop) /.test(job) &&
          " Each can hold many calls, and counts as completed if it returns a call's exception to the program.",
      ),
    ]);
    const newest = failedIds.slice(0, kShownFailures);
    const tasks = await Promise.all(newest.map((id) => failed.get(id) ?? readFailure(id)));
    failed = new Map(tasks.flatMap((task) => (task ? [[task.task_id, task]] : [])));
    table.show([...failed.values()], "");
    failures.hidden = failed.size === 0;
  }
  return {
    element: make("div", {}, about, failures),
    refresh,
    follows: () => (isCounting ? ["tick"] : []),
  };
}

/**
 * Reads a task with its message. Lists have no logs, and a traceback ends with the exception.
 * @type {(id: string) => Promise<Failed | null>}
 */
async function readFailure(id) {
  /** @type {Api.TaskInfo | null} */
  const task = await find(path("tasks", id));
  if (!task) return null;
  const log = task.failure?.reason === "exit_code" && task.result?.log?.trim();
  return {
    ...task,
    message: clipped(log ? log.replace(/^.*\n/s, "") : (task.failure?.detail ?? "")),
  };
}

/**
 * Returns a function that counts the matching tasks. The server counts only unfinished ones, so
 * this reads all of them once, a part in each call, and from then on only those that have changed.
 * @param {import("../api.js").Query} filter
 */
function makeCensus(filter) {
  /** @type {Map<string, string>} */
  const statuses = new Map();
  /** @type {Set<string>} */
  const functions = new Set();
  /** @type {import("../api.js").Query} */
  let bounds = {};
  /** @type {Api.NextCursor} */
  let cursor = null;
  let [oldest, lastChange, isComplete] = [Number.POSITIVE_INFINITY, 0, false];
  /** @param {number} time */
  const before = (time) => new Date(time - kOverlapMs).toISOString();

  return async () => {
    const page = await readTasks({ ...filter, ...bounds, cursor }, kReadPerRefresh);
    if (!cursor && !bounds.updated_after) {
      statuses.clear();
      isComplete = false;
    }
    for (const task of page.items) {
      statuses.set(task.task_id, task.status);
      functions.add(functionOf(task));
      oldest = Math.min(oldest, Date.parse(task.created_at));
      // Later parts may have changes that are newer than one which the first part has just missed.
      if (!cursor) lastChange = Math.max(lastChange, Date.parse(task.updated_at));
    }
    cursor = page.next_cursor;
    if (!cursor && statuses.size > 0) {
      const changedAfter = statuses.size > kSmallJob ? before(lastChange) : null;
      bounds = { created_after: before(oldest), updated_after: changedAfter };
    }
    isComplete ||= !cursor;
    /** @param {string[]} wanted */
    const having = (...wanted) => [...statuses].filter(([, status]) => wanted.includes(status));
    const failedIds = having("failed").map(([id]) => id);
    const counts = {
      tasks: statuses.size,
      completed: having("completed").length,
      failed: failedIds.length,
      cancelled: having("cancelled").length,
      running: having("running", "verifying").length,
    };
    const names = [...functions].filter(Boolean).sort();
    return { counts, functions: names, failedIds: failedIds.sort().reverse(), isComplete };
  };
}
