// SPDX-License-Identifier: Apache-2.0
// Reads a stranger's JSON. JSON.parse alone accepts texts that other readers understand differently.

const kMaxDepth = 32;
const kMaxContentBytes = 2 ** 40;
const kTokens = /("[^"\\]*(?:\\.[^"\\]*)*")\s*(:)?|[{}[\]]/g;

/**
 * Parses JSON that is valid Unicode, is not nested deeply, and repeats no name in an object.
 * @param {Bytes} bytes
 */
export function parseJson(bytes) {
  const { text, value } = decodeAndParse(bytes);
  /** @type {Set<string>[]} The names in each object or array that is still open. */
  const open = [];
  for (const [token, quoted, colon] of text.matchAll(kTokens)) {
    if (token === "{" || token === "[") {
      if (open.push(new Set()) > kMaxDepth) throw new Error("its JSON is nested too deeply");
    } else if (!quoted) {
      open.pop();
    } else {
      const string = JSON.parse(quoted);
      if (/\p{Surrogate}/u.test(string)) throw new Error("its JSON is not valid Unicode");
      if (colon && open.at(-1)?.has(string)) throw new Error(`its JSON repeats the name ${quoted}`);
      if (colon) open.at(-1)?.add(string);
    }
  }
  return value;
}

/** @param {Bytes} bytes */
function decodeAndParse(bytes) {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    return { text, value: JSON.parse(text) };
  } catch {
    throw new Error("it is not valid JSON");
  }
}

/** @typedef {(value: Check.Json[string]) => boolean} Form */

/**
 * Throws unless each member of an object has its form. Other members are ignored.
 * @param {Check.Json} object
 * @param {Record<string, Form>} forms
 */
export function requireMembers(object, forms, prefix = "") {
  for (const [name, isValid] of Object.entries(forms)) {
    if (!isValid(object?.[name])) throw new Error(`${prefix}${name} is missing or malformed`);
  }
}

/** @type {(pattern: RegExp) => Form} */
export const matching = (pattern) => (value) => isText(value) && pattern.test(value);
/** @type {(form: Form) => Form} */
export const optional = (form) => (value) => value === undefined || form(value);
/** @type {(form: Form) => Form} */
export const nullable = (form) => (value) => value == null || form(value);
/** @type {(form: Form) => Form} */
export const listOf = (form) => (value) => Array.isArray(value) && value.every(form);

/** @type {Form} */
export const isText = (value) => typeof value === "string";
/** @type {Form} */
export const isObject = (value) => typeof value === "object" && !!value && !Array.isArray(value);
/** @type {Form} */
export const isCount = (value) => Number.isSafeInteger(value) && value >= 0;
export const isHash = matching(/^sha256:[0-9a-f]{64}$/);
export const isTaskId = matching(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
/** @type {Form} */
export const isHashed = (value) =>
  isHash(value?.sha256) && isCount(value.size) && value.size <= kMaxContentBytes;
