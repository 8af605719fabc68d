// SPDX-License-Identifier: Apache-2.0
// Links between views.

import { find, path } from "../api.js";
import { make, shortHash, shortId } from "../dom.js";
import { rewrite } from "./redraw.js";

const kNameLifetimeMs = 60_000;

/** @type {(view: string, query?: URLSearchParams | Record<string, string>) => string} */
export function address(view, query) {
  const text = String(new URLSearchParams(query));
  return `#/${view}${text && `?${text}`}`;
}

/** @type {(view: string, id: string, text?: Content) => HTMLElement} */
export const itemLink = (view, id, text = id) =>
  make("a", { href: address(path(view, id)), title: id }, text);

/** @param {Api.Stage} stage */
export const stageLink = ({ id, is_set }) =>
  itemLink(is_set ? "sets" : "tasks", id, `${is_set ? "set" : "task"} ${shortId(id)}`);

/** @type {(view: string, query: Record<string, string>, text: Content, kind?: string) => HTMLElement} */
export const viewLink = (view, query, text, kind) =>
  make("a", { href: address(view, query), class: kind }, text);

/** @param {string[]} parts */
export function goTo(...parts) {
  location.hash = address(path(...parts));
}

/** @param {Content[]} items */
export const withCommas = (items) =>
  items.length > 0 && items.map((item, index) => [index > 0 && ", ", item]);

/** @type {Map<string, Promise<string | undefined>>} */
const names = new Map();
/** @type {Map<string, string>} */
const lastNames = new Map();
setInterval(() => names.clear(), kNameLifetimeMs);

export function forgetProgramNames() {
  names.clear();
  lastNames.clear();
}

/**
 * Returns the name of a module or of its file, or else the start of its hash.
 * @param {string} id
 */
export async function programName(id) {
  if (!names.has(id)) {
    /** @type {Promise<Api.Module | null>} */
    const module = find(path("modules", id)).catch(() => null);
    names.set(
      id,
      module.then((found) => found?.name ?? found?.file_name),
    );
  }
  return (await names.get(id)) ?? shortHash(id);
}

/**
 * Returns the name of a task's program. If the task lacks it, it is filled in later, so that no
 * view waits for it.
 * @param {Pick<Api.TaskInfo, "program" | "module_id">} task
 */
export function programText({ program, module_id: id }) {
  if (program) return program;
  // Without the name that was last shown, each redraw would change the text under a selection.
  const text = new Text(lastNames.get(id) ?? shortHash(id));
  programName(id).then((name) => {
    lastNames.set(id, name);
    rewrite(text, name);
  });
  return text;
}

/** @type {(id: string, program?: string) => HTMLElement} */
export const programLink = (id, program) =>
  itemLink("programs", id, programText({ module_id: id, program }));
