// SPDX-License-Identifier: Apache-2.0
// Cancels, retries or deletes many tasks: the selected rows, or all that match the filters.

import { messageOf, path, post, remove } from "../api.js";
import { code, count, make, makeButton, pairsOf, plural } from "../dom.js";
import { ask, dangerButton } from "../ui/dialogs.js";
import { input } from "../ui/forms.js";
import { withCommas } from "../ui/links.js";
import {
  hasEnded,
  idOf,
  isSet,
  kCancelsLaterStages,
  kindOf,
  kUnfinished,
  readTasks,
  workLink,
} from "./table.js";

const kIdsPerRequest = 200;

/** @typedef {import("../ui/dialogs.js").Progress} Progress */

/** @param {Work[]} rows */
function counted(rows) {
  const sets = rows.filter(isSet).length;
  const tasks = plural(rows.length - sets, "task");
  if (sets === 0) return tasks;
  return `${sets < rows.length ? `${tasks} and ` : ""}${plural(sets, "whole set")}`;
}

/**
 * Applies a request to each row, and reports those that the server refused.
 * @type {(rows: Work[], send: (target: string) => Promise<unknown>, past: string, progress: Progress) => Promise<Content>}
 */
async function applyToEach(rows, send, past, { tell, signal }) {
  const done = [];
  const refusals = [];
  for (const work of rows) {
    signal.throwIfAborted();
    try {
      await send(path(kindOf(work), idOf(work)));
      tell(`${done.push(work)} of ${rows.length}…`);
    } catch (error) {
      refusals.push(make("li", {}, workLink(work), `: ${messageOf(error)}`));
    }
  }
  return [
    make("p", {}, `${past} ${counted(done)}.`),
    refusals.length > 0 && make("ul", {}, refusals),
  ];
}

/**
 * @typedef {object} Change
 * @property {string} verb
 * @property {string} past
 * @property {string} text
 * @property {boolean} destroys
 * @property {(work: Work) => boolean} appliesTo
 * @property {(target: string) => Promise<unknown>} send
 */

/** @type {Change[]} */
const kChanges = [
  {
    verb: "Retry",
    past: "Retried",
    text: "A whole set runs the tasks that did not complete. A single task runs as a new task outside its set, so that set does not get the result.",
    destroys: false,
    appliesTo: (work) => hasEnded(work) && !(isSet(work) && work.status === "completed"),
    send: (target) => post(`${target}/retry`),
  },
  {
    verb: "Cancel",
    past: "Cancelled",
    text: `Running tasks lose their progress. ${kCancelsLaterStages}`,
    destroys: true,
    appliesTo: (work) => !hasEnded(work),
    send: (target) => post(`${target}/cancel`),
  },
  {
    verb: "Delete",
    past: "Deleted",
    text: "Their results and receipts are deleted too.",
    destroys: true,
    appliesTo: hasEnded,
    send: remove,
  },
];

/** @type {(selected: Work[], unselect: () => void) => Content} */
export function selectionActions(selected, unselect) {
  const buttons = kChanges.map(({ verb, past, text, destroys, appliesTo, send }) => {
    const rows = selected.filter(appliesTo);
    const others = selected.filter((work) => !appliesTo(work));
    const states = [...new Set(others.map((work) => work.status))].join(", ");
    const confirm = () =>
      ask({
        title: `${verb} the selection`,
        text,
        fields: others.length > 0 && make("p", {}, `This skips ${counted(others)} (${states}).`),
        verb: `${verb} ${counted(rows)}`,
        destroys,
        act: (_, progress) => applyToEach(rows, send, past, progress).finally(unselect),
      });
    const button = makeButton(verb, confirm, destroys ? "danger" : "");
    button.disabled = rows.length === 0;
    return button;
  });
  return [makeButton(`Unselect ${count(selected.length)}`, unselect), buttons];
}

/** @param {Record<string, string>} filter */
const unfinishedStatuses = ({ status }) =>
  kUnfinished.filter((each) => !status || status.split(",").includes(each));

/**
 * Walks from the newest task to the oldest, so it ends even while others keep submitting.
 * @type {(filter: Record<string, string>, progress: Progress) => Promise<Content>}
 */
async function cancelMatching(filter, { tell, signal }) {
  const status = unfinishedStatuses(filter).join(",");
  let cancelled = 0;
  let cursor = null;
  do {
    const page = await readTasks({ ...filter, status, cursor }, kIdsPerRequest);
    signal.throwIfAborted();
    const ids = page.items.map(idOf).join(",");
    if (ids) {
      /** @type {{cancelled: string[]}} */
      const outcome = await post(`tasks/cancel?ids=${ids}`);
      cancelled += outcome.cancelled.length;
    }
    tell(`${count(cancelled)} so far. Close this dialog to stop.`);
    cursor = page.next_cursor;
  } while (cursor);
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
  let cursor = null;
  do {
    const page = await readTasks({ ...filter, cursor }, kIdsPerRequest);
    progress.signal.throwIfAborted();
    tasks.push(...page.items.filter((task) => !task.retry_id));
    cursor = page.next_cursor;
  } while (cursor);
  return applyToEach(tasks.reverse(), (target) => post(`${target}/retry`), "Retried", progress);
}

/** @param {Record<string, string>} filter */
const retrySuspectButton = (filter) =>
  makeButton("Run all again", () =>
    ask({
      title: "Run the suspect tasks again",
      text: "This covers every page of this list, except the tasks that were run again already. Each runs as a new task outside its set. The old results and their receipts stay as they are.",
      verb: "Run the tasks",
      act: (_, progress) => retrySuspect(filter, progress),
    }),
  );

/** @type {(filter: Record<string, string>, session: Session) => Content} */
export function matchingActions(filter, session) {
  if (filter.suspect === "true") return retrySuspectButton(filter);
  const scope = () => make("p", {}, "Filters: ", withCommas(pairsOf(filter).map(code)) || "none");
  const isOfAllOwners = session.isAdmin && !filter.owner;
  return [
    unfinishedStatuses(filter).length > 0 &&
      dangerButton("Cancel all matching", {
        title: "Cancel all matching tasks",
        text: `This cancels the unfinished tasks${isOfAllOwners ? " of all owners" : ""} on every page of this list, including those in sets. ${kCancelsLaterStages}`,
        fields: scope(),
        verb: "Cancel the tasks",
        act: (_, progress) => cancelMatching(filter, progress),
      }),
    !kUnfinished.includes(filter.status) &&
      dangerButton("Delete all matching", {
        title: "Delete all matching tasks",
        text: "This deletes the ended tasks on every page of this list, with their results and receipts. Sets are kept.",
        fields: [
          scope(),
          isOfAllOwners &&
            input("Only those of the owner", "owner", { value: session.owner, required: true }),
        ],
        verb: "Delete the tasks",
        act: (owner) => deleteMatching({ ...filter, ...owner }),
      }),
  ];
}
