// SPDX-License-Identifier: Apache-2.0
// Filters and pagination for lists. Both are stored in the URL.

import { make, show } from "./dom.js";

/**
 * @param {string} name
 * @param {URLSearchParams} query
 */
const address = (name, query) => `#/${name}${query.size ? `?${query}` : ""}`;

/**
 * Creates a form with a field for each filter. Changes apply immediately. Entering an id in the
 * `id` field opens that item.
 * @param {string} name
 * @param {URLSearchParams} query
 * @param {Record<string, {label: string, options?: string[], placeholder?: string}>} filters
 */
export function filterForm(name, query, filters) {
  const fields = Object.entries(filters).map(([key, { label, options, placeholder }]) => {
    const value = query.get(key) ?? "";
    /** @param {string} option */
    const choose = (option) =>
      make(
        "option",
        { value: option, selected: option === value },
        option.replaceAll("_", " ") || "any",
      );
    const field = options
      ? make("select", { name: key }, ["", ...options].map(choose))
      : make("input", { name: key, value, placeholder, type: "search", spellcheck: "false" });
    return make("label", {}, label, field);
  });
  /** @param {Event} event */
  const apply = (event) => {
    event.preventDefault();
    const chosen = [...new FormData(form)]
      .map(([key, value]) => [key, String(value).trim()])
      .filter(([, value]) => value);
    const { id } = Object.fromEntries(chosen);
    location.hash = id
      ? `#/${name}/${encodeURIComponent(id)}`
      : address(name, new URLSearchParams(chosen));
  };
  const form = make(
    "form",
    { class: "filters", role: "search", change: apply, submit: apply },
    fields,
  );
  return form;
}

/**
 * Creates links to the first and the next page.
 * @param {string} name
 * @param {URLSearchParams} query
 */
export function pager(name, query) {
  const element = make("nav", { class: "pager", "aria-label": "Pages of the list" });
  const first = new URLSearchParams(query);
  first.delete("cursor");
  return {
    element,
    /** @param {string | null} cursor */
    show(cursor) {
      const next = new URLSearchParams(first);
      if (cursor) next.set("cursor", cursor);
      show(element, cursor, () => [
        query.has("cursor") && make("a", { href: address(name, first) }, "First page"),
        cursor && make("a", { href: address(name, next), rel: "next" }, "Next page"),
      ]);
    },
  };
}

/**
 * Returns the owner column for an administrator. Other users see only their own items and get none.
 * @param {Session} session
 * @returns {Column<{owner: string}>[]}
 */
export function ownerColumn(session) {
  return session.isAdmin ? [{ name: "Owner", aside: true, cell: (item) => item.owner }] : [];
}
