// SPDX-License-Identifier: Apache-2.0
// Cancels, retries or deletes the selected rows of a list.

import { messageOf, path, post, remove } from "../api.js";
import { count, make, makeButton, plural } from "../dom.js";
import { ask } from "../ui/dialogs.js";
import { retryNotes } from "./retry.js";
import { hasEnded, idOf, isSet, kCancelsLaterStages, kindOf, workLink } from "./table.js";

/** @typedef {import("../ui/dialogs.js").Progress} Progress */

/** @param {Work[]} rows */
function counted(rows) {
  const sets = rows.filter(isSet).length;
  const tasks = plural(rows.length - sets, "task");
  if (sets === 0) return tasks;
  return `${sets < rows.length ? `${tasks} and ` : ""}${plural(sets, "whole set")}`;
}

/**
 * Applies a request to each row, and reports those that the server refused or warned about.
 * @type {(rows: Work[], send: (target: string) => Promise<{retry?: Api.RetryReport} | null>, past: string, progress: Progress) => Promise<Content>}
 */
export async function applyToEach(rows, send, past, { tell, signal }) {
  const done = [];
  const remarks = [];
  for (const work of rows) {
    signal.throwIfAborted();
    try {
      const notes = retryNotes((await send(path(kindOf(work), idOf(work))))?.retry);
      if (notes.length > 0) remarks.push(make("li", {}, workLink(work), notes));
      tell(`${done.push(work)} of ${rows.length}…`);
    } catch (error) {
      remarks.push(make("li", {}, workLink(work), `: ${messageOf(error)}`));
    }
  }
  return [
    make("p", {}, `${past} ${counted(done)}.`),
    remarks.length > 0 && make("ul", {}, remarks),
  ];
}

/**
 * @typedef {object} Change
 * @property {string} verb
 * @property {string} past
 * @property {string} text
 * @property {boolean} destroys
 * @property {(work: Work) => boolean} appliesTo
 * @property {(target: string) => Promise<{retry?: Api.RetryReport} | null>} send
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
    send: (target) => remove(target).then(() => null),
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
