// SPDX-License-Identifier: Apache-2.0
// Filters and pagination for lists. Both are stored in the URL.

import { get, path } from "../api.js";
import { make, makeTable, show, unseen, words } from "../dom.js";
import { input, select, valuesOf } from "./forms.js";
import { address, goTo } from "./links.js";

/** The most rows that a list shows. */
export const kPage = 50;

/** @param {Place} place */
const viewOf = ({ name, id }) => (id ? path(name, id) : name);

/**
 * Creates a form with a field for each filter. Changes apply immediately. Entering an id in the
 * `id` field opens that item.
 * @param {Place} place
 * @param {Record<string, {label: string, options?: string[], names?: Map<string, string>, placeholder?: string}>} filters
 */
export function filterForm(place, filters) {
  const fields = Object.entries(filters).map(([key, { label, options, names, placeholder }]) => {
    const value = place.query.get(key) ?? "";
    if (!options) return input(label, key, { value, placeholder, type: "search" });
    const choices = ["", ...options, value].map((each) => [
      each,
      (names?.get(each) ?? words(each)) || (placeholder ?? "all"),
    ]);
    return select(label, key, Object.fromEntries(choices), value);
  });
  /** @param {Event} event */
  const apply = (event) => {
    event.preventDefault();
    const entered = Object.entries(valuesOf(form)).map(([key, value]) => [key, value.trim()]);
    const chosen = Object.fromEntries(entered.filter(([, value]) => value));
    if (chosen.id) goTo(place.name, chosen.id.replace(/…$/, ""));
    else location.hash = address(viewOf(place), chosen);
  };
  /** @param {Event} event */
  const change = (event) => {
    // Pressing a link also ends the editing. A new list would remove the link before its click.
    if (!document.querySelector("a:active")) apply(event);
  };
  const form = make("form", { class: "filters", role: "search", change, submit: apply }, fields);
  return form;
}

/**
 * Creates links to the first and the next page.
 * @param {Place} place
 */
export function pager(place) {
  const element = make("nav", { class: "pager", "aria-label": "Pages of the list" });
  const { cursor: current, ...first } = Object.fromEntries(place.query);
  return {
    element,
    /** @param {string | null} cursor */
    show(cursor) {
      show(element, cursor, () => [
        current && make("a", { href: address(viewOf(place), first) }, "First page"),
        cursor &&
          make(
            "a",
            { href: address(viewOf(place), { ...first, cursor }), rel: "next" },
            "Next page",
          ),
      ]);
    },
  };
}

/** @param {string | null} cursor */
export const noMatch = (cursor) =>
  cursor ? "Nothing matches so far. The next page searches further." : "Nothing matches.";

/**
 * Creates a table that shows one page of a list of the API, with the filters in the address.
 * @template Item
 * @param {Place} place
 * @param {object} list
 * @param {string} list.label
 * @param {string} list.target
 * @param {import("../api.js").Query} [list.defaults]
 * @param {Column<Item>[]} list.columns
 * @param {(item: Item) => string} list.key
 * @param {string} list.none The text for a list that is empty without a filter.
 */
export function pagedList(place, { label, target, defaults, columns, key, none }) {
  const table = makeTable(label, columns, key);
  const pages = pager(place);
  return {
    content: [table.element, pages.element],
    async refresh() {
      /** @type {ListPage<Item>} */
      const page = await get(target, {
        ...defaults,
        ...Object.fromEntries(place.query),
        limit: kPage,
      });
      table.show(page.items, place.query.size ? noMatch(page.next_cursor) : none);
      pages.show(page.next_cursor);
    },
  };
}

/**
 * Returns the owner column for an administrator. Other users see only their own items and get none.
 * @param {Session} session
 * @returns {Column<{owner?: string}>[]}
 */
export function ownerColumn(session) {
  return session.isAdmin ? [{ name: "Owner", aside: true, cell: (item) => item.owner }] : [];
}

/**
 * Returns a column for the buttons of each row.
 * @template Item
 * @param {(item: Item) => Content} buttons
 * @returns {Column<Item>}
 */
export const actionColumn = (buttons) => ({
  name: unseen("Actions"),
  kind: "narrow",
  cell: (item) => make("div", { class: "actions" }, buttons(item)),
});
