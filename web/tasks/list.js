// SPDX-License-Identifier: Apache-2.0
// The lists of tasks and of dead letters, with filters and actions on many rows.

import { messageOf, statusOf } from "../api.js";
import { make, makeTable, note, section, shortId, show, unseen } from "../dom.js";
import { resolveProgram } from "../programs/catalog.js";
import { itemLink } from "../ui/links.js";
import { filterForm, kPage, noMatch, pager } from "../ui/lists.js";
import { selectionActions } from "./bulk.js";
import { jobIn, jobSummary } from "./job.js";
import { matchingActions } from "./matching.js";
import { isAmbiguous, looksLikeId, readByShortId } from "./search.js";
import { idOf, isSet, kStatuses, nameOf, readTasks, readWork, workColumns } from "./table.js";
import { kWaitingFor } from "./waiting.js";

const kTypes = ["wasm_execution", "computation", "zk_proof", "federated_learning"];

/**
 * Creates a column of checkboxes. Selected rows stay selected when newer ones push them off the page.
 * @param {() => void} changed
 */
function makeSelection(changed) {
  /** @type {Map<string, Work>} */
  const chosen = new Map();
  /** @param {boolean} checked */
  const checkAll = (checked) => {
    for (const box of all.closest("table")?.tBodies[0].querySelectorAll("input") ?? []) {
      if (box.checked !== checked) box.click();
    }
    all.checked = checked;
    if (!checked) chosen.clear();
    changed();
  };
  /** @type {HTMLInputElement} */
  const all = make("input", {
    type: "checkbox",
    "aria-label": "Select all rows",
    change: () => checkAll(all.checked),
  });
  /** @type {Column<Work>} */
  const column = {
    name: [all, unseen("Selected")],
    kind: "narrow",
    cell(work) {
      const change = () => {
        if (!chosen.delete(idOf(work))) chosen.set(idOf(work), work);
        changed();
      };
      return make("input", {
        type: "checkbox",
        "aria-label": `Select ${nameOf(work)}`,
        checked: chosen.has(idOf(work)),
        change,
      });
    },
  };
  /** @param {Work[]} rows */
  const update = (rows) => {
    for (const work of rows) if (chosen.has(idOf(work))) chosen.set(idOf(work), work);
  };
  return { chosen, column, update, clear: () => checkAll(false) };
}

/** Returns the task or set whose id begins with the text, if any. */
async function findPasted(text = "") {
  if (!looksLikeId(text)) return null;
  return readByShortId(text).catch((error) => {
    if (statusOf(error) !== 404 || isAmbiguous(error)) throw new Error(messageOf(error));
    return null;
  });
}

/**
 * @param {Place} place
 * @param {Column<Work>[]} columns
 * @param {Record<string, string>} fixed Filters that the user cannot change.
 * @param {string} none
 */
function taskList(place, columns, fixed, none) {
  const { cursor, ...entered } = Object.fromEntries([...place.query].filter(([, value]) => value));
  const filter = { ...entered, ...fixed };
  const foldsSets = Object.keys(filter).every((name) => name === "owner");
  const actions = make("div", { class: "actions" });
  const selection = makeSelection(drawActions);
  const table = makeTable(
    "Tasks",
    place.session.maySubmit ? [selection.column, ...columns] : columns,
    idOf,
  );
  const pages = pager(place);
  let isEmpty = true;
  function drawActions() {
    if (!place.session.maySubmit) return;
    const { chosen, clear } = selection;
    const states = [...chosen].map(([id, work]) => [id, work.status]);
    show(actions, [isEmpty, states], () =>
      chosen.size > 0
        ? selectionActions([...chosen.values()], clear)
        : !isEmpty && matchingActions(filter, place.session),
    );
  }
  return {
    actions,
    content: [table.element, pages.element],
    follows: cursor ? [] : ["task", "probation"],
    async refresh() {
      if (filter.module_id) {
        const id = await resolveProgram(filter.module_id);
        if (!id) return table.show([], "No single program has this name or hash.");
        filter.module_id = id;
      }
      const page = await (foldsSets ? readWork : readTasks)({ ...filter, cursor }, kPage);
      // People paste an id into the first field that they see.
      const isSearch = Object.keys(filter).length === 1 && page.items.length === 0;
      const pasted = isSearch && (await findPasted(filter.name_contains));
      table.show(
        pasted ? [pasted] : page.items,
        place.query.size || page.next_cursor ? noMatch(page.next_cursor) : none,
      );
      selection.update(pasted ? [pasted] : page.items);
      pages.show(pasted ? null : page.next_cursor);
      isEmpty = page.items.length === 0 && !page.next_cursor;
      drawActions();
    },
  };
}

/** @param {Session} session */
const commonFilters = (session) => ({
  name_contains: { label: "Name" },
  module_id: { label: "Program" },
  tag: { label: "Tag", placeholder: "key=value" },
  ...(session.isAdmin && { owner: { label: "Owner" } }),
});

/** @type {(place: Place) => View} */
export function openTasks(place) {
  const filters = filterForm(place, {
    status: { label: "State", options: kStatuses },
    waiting_for: {
      label: "Waits for",
      options: Object.keys(kWaitingFor),
      names: new Map(Object.entries(kWaitingFor)),
    },
    task_type: { label: "Type", options: kTypes },
    ...commonFilters(place.session),
    node_id: { label: "Node" },
    id: { label: "Open by id", placeholder: "or its start" },
  });
  const list = taskList(place, workColumns(place.session), {}, "There are no tasks yet.");
  const job = jobIn(place.query.get("tag"));
  if (!job) return { ...list, title: "Tasks", content: [filters, list.content] };
  const summary = jobSummary(place, job);
  return {
    ...list,
    title: job,
    content: [summary.element, section("Tasks", filters, list.content)],
    get follows() {
      return [...list.follows, ...summary.follows()];
    },
    async refresh() {
      await Promise.all([list.refresh(), summary.refresh()]);
    },
  };
}

/** @type {(place: Place) => View} */
export function openDeadLetters(place) {
  const [name, , result, ...others] = workColumns(place.session);
  /** @type {Column<Work>} */
  const detail = {
    name: "Detail",
    kind: "wraps",
    cell: (work) => !isSet(work) && work.failure?.detail.split("\n")[0].slice(0, 200),
  };
  const list = taskList(
    place,
    [name, result, detail, ...others],
    { status: "failed" },
    "No task has failed.",
  );
  const about = note(
    "These tasks failed, and the mesh will not retry them. They stay here until they are deleted, even if you run them again.",
  );
  return {
    ...list,
    title: "Dead letters",
    content: [about, filterForm(place, commonFilters(place.session)), list.content],
  };
}

/** @type {(place: Place) => View} */
export function openSuspectResults(place) {
  const [name, status, result, ...others] = workColumns(place.session);
  /** @type {Column<Work>} */
  const retry = {
    name: "Run again as",
    cell: (work) =>
      !isSet(work) && work.retry_id && itemLink("tasks", work.retry_id, shortId(work.retry_id)),
  };
  const list = taskList(
    place,
    [name, status, retry, { ...result, aside: true }, ...others],
    { suspect: "true" },
    "No result rests on a node that was caught.",
  );
  const about = note(
    "These results rest on the word of a node that was later caught with a wrong result. They may be right, but too few others have confirmed them. To replace the results of a set, open the set and choose Repair.",
  );
  return {
    ...list,
    title: "Suspect results",
    content: [about, filterForm(place, commonFilters(place.session)), list.content],
  };
}
