// SPDX-License-Identifier: Apache-2.0
// Counts all tasks that match the filters of a list, and then cancels, retries or deletes them.

import { get, messageOf, post } from "../api.js";
import { code, count, make, makeButton, pairsOf, plural } from "../dom.js";
import { ask } from "../ui/dialogs.js";
import { input } from "../ui/forms.js";
import { withCommas } from "../ui/links.js";
import { applyToEach } from "./bulk.js";
import { idOf, kCancelsLaterStages, kEnded, kUnfinished, readTasks } from "./table.js";

const kIdsPerRequest = 200;
const kCountedPerPage = 1_000;
const kCountedPages = 5;
const kTypingMs = 300;

/** @typedef {import("../ui/dialogs.js").Progress} Progress */

/**
 * Returns those of the statuses that the filter admits, as the value of a filter.
 * @type {(filter: Record<string, string>, statuses: string[]) => string}
 */
const statusesOf = ({ status, waiting_for: reason }, statuses) =>
  statuses
    .filter((each) => !status || status.split(",").includes(each))
    .filter((each) => !reason || each === "pending")
    .join(",");

/**
 * Yields the matching tasks in pages. It walks from the newest to the oldest, so it ends even while
 * others keep submitting.
 * @type {(filter: Record<string, string>, size: number) => AsyncGenerator<Api.TaskInfo[]>}
 */
async function* matching(filter, size) {
  let cursor = null;
  do {
    const page = await readTasks({ ...filter, cursor }, size);
    yield page.items;
    cursor = page.next_cursor;
  } while (cursor);
}

/** @type {(number: number, noun: string) => string} */
const matchText = (number, noun) =>
  `${plural(number, noun)} ${number === 1 ? "matches" : "match"}.`;

/**
 * Counts the tasks that an action would change, or as many as a few requests find.
 * @type {(filter: Record<string, string>, noun: string, counts?: (task: Api.TaskInfo) => boolean) => Promise<string>}
 */
async function countMatching(filter, noun, counts = () => true) {
  let [found, pages] = [0, 0];
  for await (const tasks of matching(filter, kCountedPerPage)) {
    found += tasks.filter(counts).length;
    if (++pages === kCountedPages) return `At least ${matchText(found, noun)}`;
  }
  return matchText(found, noun);
}

/** @param {string} text */
const countLine = (text) => make("p", { class: "count", "aria-live": "polite" }, text);

/**
 * Spares the tasks that are newer than `newest`, which the user has not agreed to cancel.
 * @type {(filter: Record<string, string>, newest: string, progress: Progress) => Promise<Content>}
 */
async function cancelMatching(filter, newest, { tell, signal }) {
  let cancelled = 0;
  for await (const tasks of matching(filter, kIdsPerRequest)) {
    signal.throwIfAborted();
    const ids = tasks.map(idOf).filter((id) => id <= newest);
    if (ids.length > 0) {
      /** @type {{cancelled: string[]}} */
      const outcome = await post(`tasks/cancel?ids=${ids.join(",")}`);
      cancelled += outcome.cancelled.length;
    }
    tell(`${count(cancelled)} so far. Close this dialog to stop.`);
  }
  return make("p", {}, `Cancelled ${plural(cancelled, "matching task")}.`);
}

/** @param {Record<string, string>} filter */
async function deleteMatching(filter) {
  const all = Object.keys(filter).every((name) => name === "owner") ? "true" : null;
  /** @type {Api.DeletedTasks} */
  const { deleted, unfinished, in_sets, needed } = await post("tasks/delete", undefined, {
    query: { ...filter, all },
  });
  return [
    `Deleted ${plural(deleted, "task")}.`,
    unfinished > 0 && `Kept ${plural(unfinished, "unfinished task")}.`,
    in_sets > 0 && `Kept ${plural(in_sets, "task")} in sets, which can only be deleted whole.`,
    needed > 0 && `Kept ${plural(needed, "task")} whose files are still needed.`,
  ].map((line) => line && make("p", {}, line));
}

/** @type {(filter: Record<string, string>, progress: Progress) => Promise<Content>} */
async function retrySuspect(filter, progress) {
  /** @type {Api.TaskInfo[]} */
  const tasks = [];
  for await (const page of matching(filter, kIdsPerRequest)) {
    progress.signal.throwIfAborted();
    tasks.push(...page.filter((task) => !task.retry_id));
  }
  return applyToEach(tasks.reverse(), (target) => post(`${target}/retry`), "Retried", progress);
}

/** @param {Record<string, string>} filter */
async function askToRetry(filter) {
  const text = await countMatching(filter, "task", (task) => !task.retry_id);
  ask({
    title: "Run the suspect tasks again",
    text: "This covers every page of this list, except the tasks that were run again already. Each runs as a new task outside its set. The old results and their receipts stay as they are.",
    fields: countLine(text),
    verb: "Run the tasks",
    act: (_, progress) => retrySuspect(filter, progress),
  });
}

/** @param {Record<string, string>} filter */
const scopeOf = (filter) =>
  make("p", {}, "Filters: ", withCommas(pairsOf(filter).map(code)) || "none");

/** @type {(filter: Record<string, string>, isOfAllOwners: boolean) => Promise<void>} */
async function askToCancel(filter, isOfAllOwners) {
  const unfinished = { ...filter, status: statusesOf(filter, kUnfinished) };
  /** @type {Api.TaskCount} */
  const counted = await get("tasks/count", unfinished);
  const text = matchText(counted.unfinished, "unfinished task");
  const newest = (await readTasks({ owner: filter.owner }, 1)).items[0]?.task_id ?? "";
  ask({
    title: "Cancel all matching tasks",
    text: `This cancels the unfinished tasks${isOfAllOwners ? " of all owners" : ""} on every page of this list, including those in sets. ${kCancelsLaterStages}`,
    fields: [scopeOf(filter), countLine(text)],
    verb: "Cancel the tasks",
    destroys: true,
    act: (_, progress) => cancelMatching(unfinished, newest, progress),
  });
}

/**
 * An administrator whose filters name no owner must choose one; `owner` is the suggestion.
 * @type {(filter: Record<string, string>, owner: string | false) => Promise<void>}
 */
async function askToDelete(filter, owner) {
  /** @param {string | false} chosen */
  const countOf = async (chosen) => {
    const ended = {
      ...filter,
      status: statusesOf(filter, kEnded),
      ...(chosen && { owner: chosen }),
    };
    return countMatching(ended, "ended task", (task) => !task.set_id);
  };
  const line = countLine(await countOf(owner));
  /** @param {Event} event */
  const recount = async ({ target }) => {
    const field = /** @type {HTMLInputElement} */ (target);
    const chosen = field.value;
    line.textContent = "Counting…";
    await new Promise((resume) => setTimeout(resume, kTypingMs));
    if (field.value !== chosen) return;
    const text = chosen ? await countOf(chosen).catch(messageOf) : "";
    if (field.value === chosen) line.textContent = text;
  };
  ask({
    title: "Delete all matching tasks",
    text: "This deletes the ended tasks on every page of this list, with their results and receipts. Sets are kept.",
    fields: [
      scopeOf(filter),
      owner &&
        input("Only those of the owner", "owner", { value: owner, required: true, input: recount }),
      line,
    ],
    verb: "Delete the tasks",
    destroys: true,
    act: (chosen) => deleteMatching({ ...filter, ...chosen }),
  });
}

/** @type {(filter: Record<string, string>, session: Session) => Content} */
export function matchingActions(filter, session) {
  if (filter.suspect === "true") return makeButton("Run all again", () => askToRetry(filter));
  const isOfAllOwners = session.isAdmin && !filter.owner;
  const owner = isOfAllOwners && session.owner;
  return [
    statusesOf(filter, kUnfinished) &&
      makeButton("Cancel all matching", () => askToCancel(filter, isOfAllOwners), "danger"),
    statusesOf(filter, kEnded) &&
      makeButton("Delete all matching", () => askToDelete(filter, owner), "danger"),
  ];
}
