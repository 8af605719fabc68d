// SPDX-License-Identifier: Apache-2.0
// Form fields, and forms that show their own errors.

import { messageOf } from "../api.js";
import { bytes, labelled, make } from "../dom.js";

const kMostEncodedBytes = 16 << 20;

/** @typedef {Record<string, string>} Values The text of a form's fields, by name. */
/** @typedef {(label: string, name: string, attributes?: Record<string, Attribute>, hint?: string) => HTMLElement} Field */

/** @type {Field} */
export const input = (label, name, attributes, hint) =>
  labelled(
    label,
    make("input", { name, spellcheck: "false", autocomplete: "off", ...attributes }),
    hint,
  );

/** @type {Field} */
export const numberInput = (label, name, attributes, hint) =>
  input(label, name, { type: "number", required: true, min: 1, ...attributes }, hint);

/** @type {Field} */
export const textArea = (label, name, attributes, hint) =>
  labelled(label, make("textarea", { name, rows: 2, spellcheck: "false", ...attributes }), hint);

/** @type {Field} */
export const checkbox = (label, name, attributes) =>
  make(
    "label",
    { class: "check" },
    make("input", { name, type: "checkbox", ...attributes }),
    label,
  );

/** @type {(label: string, name: string, options: Record<string, string>, chosen?: string) => HTMLElement} */
export function select(label, name, options, chosen) {
  const choices = Object.entries(options).map(([value, text]) =>
    make("option", { value, selected: value === chosen }, text),
  );
  return labelled(label, make("select", { name }, choices));
}

/** @param {Content[]} fields */
export const row = (...fields) => make("div", { class: "row" }, fields);

/** Choices for a lifetime, by its seconds. */
export const kLifetimes = {
  3600: "1 hour",
  86400: "1 day",
  604800: "7 days",
  2592000: "30 days",
  31536000: "1 year",
};

/** @type {(form: HTMLFormElement) => Values} */
export const valuesOf = (form) =>
  Object.fromEntries(
    [...new FormData(form)].flatMap(([name, value]) =>
      typeof value === "string" ? [[name, value]] : [],
    ),
  );

/**
 * Creates a form that calls `act` when it is submitted. If that fails, the form shows the error
 * and keeps what was entered.
 * @param {Content} fields
 * @param {string} verb The text of the button.
 * @param {(values: Values) => unknown} act
 * @param {{kind?: string, before?: Content}} [options] The button's class, and another button.
 */
export function makeForm(fields, verb, act, { kind = "main", before } = {}) {
  const refusal = make("p", { role: "alert", class: "bad sentence" });
  const button = make("button", { type: "submit", class: kind }, verb);
  /** @param {Event} event */
  const submit = async (event) => {
    event.preventDefault();
    refusal.textContent = "";
    button.disabled = true;
    try {
      await act(valuesOf(form));
    } catch (error) {
      refusal.textContent = messageOf(error);
    }
    button.disabled = false;
  };
  const form = make(
    "form",
    { class: "fields", submit },
    fields,
    refusal,
    make("div", { class: "actions" }, before, button),
  );
  // Browsers cannot point at an invalid field that is folded away.
  form.addEventListener(
    "invalid",
    ({ target }) => {
      if (target instanceof Element) target.closest("details")?.setAttribute("open", "");
    },
    true,
  );
  return form;
}

// --- Reading what was entered

/** @param {string} text */
export const linesOf = (text) => text.split(/\r?\n/).filter((line) => line.trim());

/** @type {(text: string, label: string) => Record<string, string>} */
export function parsePairs(text, label) {
  const pairs = linesOf(text).map((line) => {
    const equals = line.indexOf("=");
    if (equals < 1) throw new Error(`${label}: “${line}” must have the form name=value.`);
    return [line.slice(0, equals).trim(), line.slice(equals + 1)];
  });
  return Object.fromEntries(pairs);
}

/**
 * Returns the text if it is one JSON value, and throws otherwise.
 * @type {(text: string, what: string) => string}
 */
export function checkedJson(text, what) {
  try {
    JSON.parse(text);
    return text;
  } catch (error) {
    throw new Error(`${what} is not valid JSON: ${messageOf(error)}`);
  }
}

/** @param {HTMLInputElement} field */
export function chosenFile(field) {
  if (!field.files?.length) throw new Error("Choose a file first.");
  return field.files[0];
}

/** @param {Blob} blob */
export async function base64Of(blob) {
  if (blob.size > kMostEncodedBytes)
    throw new Error(`The file is larger than ${bytes(kMostEncodedBytes)}.`);
  const content = new Uint8Array(await blob.arrayBuffer());
  return btoa(Array.from(content, (byte) => String.fromCharCode(byte)).join(""));
}
