// SPDX-License-Identifier: Apache-2.0
// Modal dialogs that ask before an action, and show its progress and outcome.

import { flatten, make, makeButton, textBlock, unseen } from "../dom.js";
import { makeForm } from "./forms.js";

/**
 * @typedef {object} Progress
 * @property {(text: string) => void} tell
 * @property {AbortSignal} signal Aborted when the user closes the dialog.
 */

/**
 * @typedef {object} Question
 * @property {string} title
 * @property {string} [text]
 * @property {Content} [fields]
 * @property {string} verb The text of the button that confirms.
 * @property {boolean} [destroys] Whether the action cannot be undone.
 * @property {(values: import("./forms.js").Values, progress: Progress) => Promise<unknown>} act
 *   If it returns an element or an array, the dialog shows that instead of closing.
 */

/** @type {(title: string, content: Content) => HTMLDialogElement} */
function openDialog(title, content) {
  const dialog = make("dialog", { "aria-label": title });
  dialog.addEventListener("close", () => dialog.remove());
  dialog.append(make("h2", {}, title), ...flatten(content));
  document.body.appendChild(dialog).showModal();
  return dialog;
}

export function closeDialogs() {
  for (const dialog of document.querySelectorAll("dialog")) {
    dialog.close();
    dialog.remove();
  }
}

/** @type {(title: string, content: Content) => void} */
export function inform(title, content) {
  const done = make("div", { class: "actions" }, makeButton("Done", closeDialogs, "main"));
  closeDialogs();
  openDialog(title, make("div", { class: "fields" }, content, done));
}

/** @param {Question} question */
export function ask({ title, text, fields, verb, destroys, act }) {
  const status = make("p", { role: "status" });
  const stop = new AbortController();
  /** @type {Progress} */
  const progress = { tell: (text) => status.replaceChildren(text), signal: stop.signal };
  const close = makeButton("Close", closeDialogs);
  close.autofocus = Boolean(destroys); // Pressing Enter twice must not destroy anything.
  const form = makeForm(
    [text && make("p", {}, text), fields, status],
    verb,
    async (values) => {
      const outcome = await act(values, progress);
      if (!dialog.open) return;
      if (outcome instanceof Node || Array.isArray(outcome)) inform(title, outcome);
      else closeDialogs();
    },
    { kind: destroys ? "main danger" : "main", before: close },
  );
  const dialog = openDialog(title, form);
  dialog.addEventListener("close", () => stop.abort());
}

/**
 * Creates a button for an action that cannot be undone, which the user must confirm.
 * @type {(label: Content, question: Question) => HTMLElement}
 */
export const dangerButton = (label, question) =>
  makeButton(label, () => ask({ ...question, destroys: true }), "danger");

/**
 * Shows text with a button that copies it.
 * @type {(label: string, text: string) => HTMLElement}
 */
export function copyable(label, text) {
  const block = textBlock(label, text);
  const button = makeButton(["Copy", unseen(` ${label}`)], async () => {
    getSelection()?.selectAllChildren(block);
    // Pages that were loaded over plain HTTP have only the older function.
    if (navigator.clipboard) await navigator.clipboard.writeText(text);
    else if (!document.execCommand("copy")) return;
    button.textContent = "Copied";
  });
  return make("div", { class: "copyable" }, block, button);
}
