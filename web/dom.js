// SPDX-License-Identifier: Apache-2.0
// DOM and formatting helpers. Text is never interpreted as markup.

import { redraw, setText } from "./ui/redraw.js";

/**
 * Creates an element: make("a", {href, click: handler}, "text", element, [more]).
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, Attribute>} attributes
 * @param {Content[]} children
 */
export function make(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name, value);
    else if (value === true) element.setAttribute(name, "");
    else if (value !== false && value != null) element.setAttribute(name, String(value));
  }
  element.append(...flatten(children));
  return element;
}

/**
 * Returns content as a list that `append` and `replaceChildren` accept.
 * @param {Content} content
 * @returns {(Node | string)[]}
 */
export function flatten(content) {
  if (Array.isArray(content)) return content.flatMap(flatten);
  if (content == null || content === false || content === "") return [];
  return [typeof content === "number" ? String(content) : content];
}

/**
 * Returns an element that the document is known to have.
 * @param {string} id
 */
export function byId(id) {
  const element = document.getElementById(id);
  if (!element) throw new Error(`The page has no element #${id}.`);
  return element;
}

/**
 * Creates a button that is disabled while its action runs. The page shows an error if the action
 * fails.
 * @param {Content} label
 * @param {() => unknown} act
 */
export function makeButton(label, act, kind = "") {
  const click = async () => {
    button.disabled = true;
    try {
      await act();
    } finally {
      button.disabled = false;
    }
  };
  const button = make("button", { type: "button", class: kind || null, click }, label);
  return button;
}

/** @type {WeakMap<Element, string>} */
const shown = new WeakMap();

/**
 * Redraws an element unless it already shows `state`.
 * @template State
 * @param {Element} element
 * @param {State} state
 * @param {(state: State) => Content} render
 */
export function show(element, state, render) {
  const text = JSON.stringify(state);
  if (shown.get(element) === text) return;
  shown.set(element, text);
  redraw(element, () => element.replaceChildren(...flatten(render(state))));
}

/**
 * Creates a table whose rows stay in place as long as their items do not change.
 * @template Item
 * @param {string} label
 * @param {Column<Item>[]} columns
 * @param {(item: Item) => string | number} key
 */
export function makeTable(label, columns, key) {
  const body = make("tbody");
  /** @type {Map<string | number, HTMLElement>} */
  const rows = new Map();
  /** @param {Column<Item>} column */
  const kind = (column) => (column.aside ? "aside" : column.kind);
  const heads = columns.map((column) =>
    make("th", { scope: "col", class: kind(column) }, column.name),
  );
  const empty = make("p", { class: "soft loading" }, "Loading…");
  const table = make(
    "table",
    { "aria-label": label, hidden: true },
    make("thead", {}, make("tr", {}, heads)),
    body,
  );
  return {
    element: make("div", { class: "panel table" }, table, empty),
    /**
     * @param {Item[]} items
     * @param {string} none The text for an empty table.
     */
    show(items, none) {
      empty.className = "soft";
      setText(empty, none);
      empty.hidden = items.length > 0;
      table.hidden = items.length === 0;
      const kept = new Set(items.map(key));
      for (const [id, row] of rows) {
        if (!kept.has(id)) {
          row.remove();
          rows.delete(id);
        }
      }
      items.forEach((item, index) => {
        const id = key(item);
        const row = rows.get(id) ?? make("tr");
        rows.set(id, row);
        show(row, item, () =>
          columns.map((column) => make("td", { class: kind(column) }, column.cell(item))),
        );
        if (body.children[index] === row) return;
        const insert = () => body.insertBefore(row, body.children[index] ?? null);
        // A row that moves loses the focus and the selection, like one that is replaced.
        if (row.parentNode) redraw(row, insert);
        else insert();
      });
    },
  };
}

/** @param {Fact[]} pairs */
export function facts(pairs) {
  return make(
    "dl",
    { class: "facts" },
    pairs
      .filter(([, value]) => value != null && value !== false && value !== "")
      .map(([name, value]) => make("div", {}, make("dt", {}, name), make("dd", {}, value))),
  );
}

/**
 * @param {string} title
 * @param {Content[]} children
 */
export function section(title, ...children) {
  return make("section", {}, make("h2", {}, title), ...children);
}

/**
 * @param {string} text
 * @param {HTMLElement} field
 * @param {string} [hint]
 */
export const labelled = (text, field, hint) =>
  make("label", {}, text, field, hint && make("span", { class: "soft" }, hint));

/**
 * Makes the browser save bytes as a file.
 * @param {Blob} blob
 * @param {string} name
 */
export function saveBlob(blob, name) {
  const url = URL.createObjectURL(blob);
  make("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}

/** @param {string} name A value of one of the API's enumerations. */
export const words = (name) => name.replaceAll("_", " ");

/** @param {string} name Selects the colour. */
export const state = (name, text = words(name)) => make("span", { class: `state ${name}` }, text);

/** @param {Content[]} content */
export const note = (...content) => make("p", { class: "soft" }, content);

/** @param {string} text */
export const code = (text) => make("code", {}, text);

/**
 * Returns text that only screen readers announce.
 * @param {string} text
 */
export const unseen = (text) => make("span", { class: "unseen" }, text);

/**
 * Returns preformatted text that can be scrolled with the keyboard.
 * @type {(label: string, content?: Content) => HTMLElement}
 */
export const textBlock = (label, content) =>
  make("pre", { tabindex: "0", role: "group", "aria-label": label }, content);

/**
 * Returns a bar that is filled to `value`, followed by text that says the same.
 * @type {(value: number, max: number, text: Content, kind?: string) => HTMLElement}
 */
export const level = (value, max, text, kind = "calm") =>
  stackedLevel({ [kind]: value }, max, text);

/**
 * Like `level`, with a part for each colour.
 * @type {(parts: Record<string, number>, max: number, text: Content) => HTMLElement}
 */
export function stackedLevel(parts, max, text) {
  const bar = make("span", { class: "bar" });
  for (const [kind, value] of Object.entries(parts)) {
    if (value <= 0) continue;
    bar.appendChild(make("span", { class: kind })).style.width = `${(100 * value) / (max || 1)}%`;
  }
  return make("span", { class: "level" }, bar, make("span", {}, text));
}

/** @param {Record<string, unknown>} [record] */
export const pairsOf = (record = {}) => Object.entries(record).map((pair) => pair.join("="));

// --- Numbers and times

const whole = new Intl.NumberFormat("en");
const short = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 1 });

/** @param {number} number */
export const count = (number) => whole.format(number);
/** @param {number | string} gas The page reads large counts as strings. */
export const gasCount = (gas) => whole.format(BigInt(gas));
/** @param {number} number */
export const roughly = (number) => (number < 10_000 ? whole.format(number) : short.format(number));

/** @type {(number: number, noun: string) => string} */
export const plural = (number, noun) => `${count(number)} ${noun}${number === 1 ? "" : "s"}`;

/** @param {number} size */
export function bytes(size) {
  const units = ["bytes", "KiB", "MiB", "GiB", "TiB"];
  let unit = 0;
  let value = size;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit += 1;
  }
  return `${unit ? value.toFixed(1) : value} ${size === 1 ? "byte" : units[unit]}`;
}

/** @param {number} ms */
export function duration(ms) {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < 60_000) return `${Number((ms / 1_000).toFixed(1))} s`;
  /** @type {(total: number, large: string, small: string) => string} */
  const split = (total, large, small) =>
    `${Math.floor(total / 60)} ${large}${total % 60 ? ` ${total % 60} ${small}` : ""}`;
  if (ms < 3_600_000) return split(Math.floor(ms / 1_000), "min", "s");
  if (ms < 86_400_000) return split(Math.floor(ms / 60_000), "h", "min");
  return plural(Math.floor(ms / 86_400_000), "day");
}

/** @type {[seconds: number, unit: string][]} */
const kLongUnits = [
  [86_400, "d"],
  [3_600, "h"],
  [60, "min"],
];

/** @param {string} then */
function distance(then) {
  const seconds = Math.round((Date.now() - Date.parse(then)) / 1_000);
  if (Math.abs(seconds) < 2) return "now";
  const [size, unit] = kLongUnits.find(([least]) => Math.abs(seconds) >= least) ?? [1, "s"];
  const text = `${Math.floor(Math.abs(seconds) / size)} ${unit}`;
  return seconds < 0 ? `in ${text}` : `${text} ago`;
}

/**
 * Renders a time relative to now. `tellTime` keeps it up to date.
 * @param {string} time
 */
export function ago(time) {
  return make(
    "time",
    { datetime: time, title: new Date(time).toLocaleString(), class: "ago" },
    distance(time),
  );
}

export function tellTime() {
  for (const element of document.querySelectorAll("time")) {
    if (element.matches(".ago")) setText(element, distance(element.dateTime));
  }
}

/**
 * Shortens an id to its time and counter, which the search and `vcp` accept in its place.
 * @param {string} id
 */
export const shortId = (id) => id.slice(0, 18);
/** @param {string} hash */
export const shortHash = (hash) => hash.replace("sha256:", "").slice(0, 10);
