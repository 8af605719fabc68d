// SPDX-License-Identifier: Apache-2.0
// Compares a receipt with the request and the result, field by field.
// A rule returns true for a match, false for a difference, and null if it cannot compare.

import { canonical, encode, hashed, hex, same } from "../hashes.js";
import { hasIntervalFor } from "./intervals.js";
import { hasLimits, isSameCount } from "./limits.js";
import { acceptedAnswers, isVerifiedAsAsked, successCodes } from "./method.js";

/** @type {(name: string) => Check.Rule} */
const equals =
  (name) =>
  (value, { receipt }) =>
    same(value, receipt[name]);

/**
 * Compares a member that the receipt of a private call does not have.
 * @type {(name: string, rule?: Check.Rule) => Check.Rule}
 */
const unlessPrivate =
  (name, rule = equals(name)) =>
  (value, scope) =>
    "commitment" in scope.receipt && !(name in scope.receipt) ? null : rule(value, scope);

/** @param {Check.Scope} scope */
const isRun = ({ given, receipt }) => given.segments === true && "clock_ns" in receipt;

/**
 * Applies a rule to the first segment if the request is for a whole run.
 * @type {(rule: Check.Rule) => Check.Rule}
 */
const atStart = (rule) => (value, scope) => {
  const receipt = isRun(scope) ? scope.chain.first : scope.receipt;
  return receipt && rule(value, { ...scope, receipt });
};

/**
 * Removes the white space outside the strings of a JSON text.
 * @param {string} text
 */
const compact = (text) => text.replace(/("(?:[^"\\]|\\.)*")|[ \t\r\n]+/gs, "$1") || "[]";

/**
 * Returns files as a canonical list has them, in the order of their paths' bytes.
 * @param {(Check.Hashed & {path: string})[]} files
 */
export const sortedByPath = (files) =>
  files
    .map(({ path, sha256, size }) => ({ order: hex(encode(path)), file: { path, sha256, size } }))
    .sort((a, b) => (a.order < b.order ? -1 : 1))
    .map(({ file }) => file);

/**
 * Returns the hash and the total size that stand for a list of files in a receipt.
 * @param {(Check.Hashed & {path: string})[]} files
 */
export async function summarize(files) {
  const list = sortedByPath(files);
  const { sha256 } = await hashed(encode(canonical(list)));
  return { sha256, size: list.reduce((sum, file) => sum + file.size, 0) };
}

/** @type {(name: string) => Check.Rule} */
const listsFiles =
  (name) =>
  async (files, { receipt }) =>
    same(await summarize(files), receipt[name] ?? (await summarize([])));

/** @type {Check.Rule} */
function namesTask(id, scope) {
  if (!isRun(scope)) return id === scope.receipt.task_id;
  return scope.chain.segments.includes(id) || (scope.chain.first ? false : null);
}

/** @type {Check.Rule} */
function hasSeed(seed, { receipt, given }) {
  if (seed !== null) return seed === receipt.seed;
  // The default seed of a run is derived from the id of its set, which no receipt has.
  if (given.segments === true) return null;
  return (given.reuse === true && receipt.seed === 0) || !("seed" in receipt);
}

/** @type {Check.Rule} */
function namesSources(tasks, { receipt }) {
  if (!receipt.sources) return tasks === null ? true : null;
  if (tasks === null) return false;
  const named = new Set(receipt.sources.map((/** @type {Check.Json} */ link) => link.task_id));
  const areNamed = tasks.every((/** @type {string} */ task) => named.has(task));
  return areNamed || (receipt.sources_omitted ? null : false);
}

/** @type {Record<string, Check.Rule>} */
export const kRequestRules = {
  task_id: namesTask,
  task_type: equals("task_type"),
  owner: equals("owner"),
  module_id: equals("module_id"),
  argv: equals("argv"),
  env: equals("env"),
  size: equals("size"),
  function: (name, { receipt }) => (name || null) === receipt.function,
  args: unlessPrivate(
    "args",
    (text, { receipt }) =>
      typeof receipt.args === "string" && compact(text) === compact(receipt.args),
  ),
  input: unlessPrivate("input"),
  files: atStart(listsFiles("files")),
  limits: hasLimits,
  seed: atStart(hasSeed),
  verification: (asked, { receipt }) => isVerifiedAsAsked(asked, receipt),
  commitment: (commitment, { receipt }) => commitment === (receipt.commitment ?? null),
  reuse: (allowed, { receipt }) => allowed === true || !("reused" in receipt),
  segments: (asked, { receipt }) => asked === "clock_ns" in receipt,
  checkpoints: (asked, { receipt }) => asked === "checkpoints" in receipt,
  checkpoint_gas: hasIntervalFor,
  success_codes: (codes, { receipt }) =>
    same(successCodes(codes), successCodes(receipt.success_codes)),
  running_clock: (asked, { receipt }) => (asked === true) === "running_clock" in receipt,
  sources: atStart(namesSources),
};

/** @type {Check.Rule} */
function areListed(contents, { given }) {
  if (!given.output_files) return null;
  /** @param {Api.TaskFile} file */
  const key = ({ path, sha256, size }) => canonical([path, sha256, size]);
  const listed = new Set(given.output_files.map(key));
  const read = new Set(contents.map(key));
  if ([...read].some((file) => !listed.has(file))) return false;
  return read.size === listed.size ? true : null;
}

/** @type {Check.Rule} */
function areParts(parts, { receipt }) {
  if (parts.length !== (receipt.size === 1 ? 0 : receipt.size)) return false;
  const ranks = acceptedAnswers(receipt);
  return parts.every((/** @type {Check.Json} */ part, /** @type {number} */ rank) =>
    [part.output, part.output_text ?? part.output].every(
      (content) => content.sha256 === ranks.get(rank)?.[0].output_sha256,
    ),
  );
}

/** @type {Check.Rule} */
function areAnswers(answers, { receipt }) {
  /** @type {(own: Check.Json, index: number) => boolean} */
  const matches = (own, index) =>
    Object.entries(answers[index]).every(
      ([name, value]) => !(name in own) || isSameCount(own[name], value),
    );
  return answers.length === receipt.answers.length && receipt.answers.every(matches);
}

/** @type {Record<string, Check.Rule>} */
export const kResultRules = {
  receipt_id: (id, { receiptId }) => id === receiptId,
  output: equals("output"),
  output_text: equals("output"),
  exit_code: equals("exit_code"),
  gas_used: unlessPrivate("gas_used", (gas, { receipt }) => isSameCount(gas, receipt.gas_used)),
  output_files: listsFiles("output_files"),
  file_contents: areListed,
  parts: areParts,
  proof_id: (id, { receipt }) => id === (receipt.verification?.proof_id ?? null),
  answers: areAnswers,
};

/** The fields that a check reports if it did not compare them. */
export const kExpectedNames = [
  ..."task_id module_id function args argv env input files limits seed size".split(" "),
  ..."verification output exit_code output_files file_contents".split(" "),
];
