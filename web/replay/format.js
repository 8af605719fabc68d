// SPDX-License-Identifier: Apache-2.0
// Parses a folder's manifest, receipts and lists of files. See docs/reference/export-folders.md.
import { encode } from "../hashes.js";
import { summarize } from "../receipts/comparisons.js";
import { checkConsistency } from "../receipts/method.js";
import { kEmptyHash } from "./folder.js";
import {
  isCount,
  isHash,
  isHashed,
  isObject,
  isTaskId,
  isText,
  listOf,
  matching,
  nullable,
  optional,
  parseJson,
  requireMembers,
} from "./json.js";

/** @typedef {import("./json.js").Form} Form */

export const kDocuments = ["README.md", "index.csv", "ro-crate-metadata.json"];

export const kMaxBytes = {
  manifest: 256 << 20,
  receipt: 16 << 20,
  list: 64 << 20,
  module: 1 << 30,
  document: 1 << 30,
};

const kFormat = 1;
const kMaxEntries = 1_000_000;
const kMaxListedFiles = 10_000;
const kMaxPathBytes = 1024;
const kMaxNameBytes = 255;

/** @type {Form} A count of 64 bits may be written as a string. */
const isWideCount = (count) =>
  isCount(count) || (matching(/^\d{1,20}$/)(count) && BigInt(count) < 1n << 64n);
/** @type {Form} */
const isLink = (link) =>
  isTaskId(link?.task_id) && (link.receipt_id === null || isHash(link.receipt_id));
/** @type {Form} Empty content has no file, so a false size of 0 would hide a result. */
const isContent = (content) =>
  isHashed(content) && (content.size === 0) === (content.sha256 === kEmptyHash);

const kRow = { task_id: isTaskId, name: matching(/^[\w-]{1,100}\/[\w-]{1,100}$/) };
const kTaskEntry = { ...kRow, sha256: isHash, continues: optional(isTaskId) };
const kRowWithoutResult = { ...kRow, status: matching(/^[\w-]{1,100}$/) };

const kReceipt = {
  output: isContent,
  output_files: optional(isHashed),
  sources: optional(listOf(isLink)),
  sources_omitted: optional(isCount),
  previous: nullable(isLink),
};

/** @type {Record<string, Form>} */
const kReplayableReceipt = {
  module_id: isHash,
  function: nullable(isText),
  args: isText,
  argv: listOf(isText),
  env: (env) => isObject(env) && Object.values(env).every(isText),
  input: isContent,
  files: optional(isHashed),
  seed: nullable(isCount),
  clock_ns: optional(isCount),
  random_from: optional(isTaskId),
  reused: optional((reused) => isText(reused?.task_id)),
  exit_code: Number.isSafeInteger,
  gas_used: isWideCount,
};

const kLimits = {
  gas: isWideCount,
  memory_mb: isCount,
  output_bytes: isWideCount,
  files_bytes: optional(isCount),
  scratch_bytes: optional(isCount),
  dev_null: optional(isCount),
  checkpoint_interval: optional((gas) => isCount(gas) && gas > 0),
};

/** @type {(bytes: Bytes) => Manifest} */
export function parseManifest(bytes) {
  const manifest = parseJson(bytes);
  requireMembers(manifest, { format: isCount });
  if (manifest.format !== kFormat) {
    throw new Error(`it has format ${manifest.format}, and this page reads only format ${kFormat}`);
  }
  requireMembers(manifest, {
    documents: (documents) => kDocuments.every((name) => isHash(documents?.[name])),
    tasks: (tasks) => Array.isArray(tasks) && tasks.length > 0,
    without_result: Array.isArray,
  });
  const rows = [...manifest.tasks, ...manifest.without_result];
  if (rows.length > kMaxEntries) throw new Error(`it has more than ${kMaxEntries} entries`);
  for (const [index, row] of manifest.without_result.entries()) {
    requireMembers(row, kRowWithoutResult, `without_result[${index}].`);
  }
  const continuable = new Set();
  for (const [index, entry] of manifest.tasks.entries()) {
    requireMembers(entry, kTaskEntry, `tasks[${index}].`);
    if (entry.continues && !continuable.delete(entry.continues)) {
      throw new Error(`task ${entry.task_id} cannot continue ${entry.continues}`);
    }
    continuable.add(entry.task_id);
  }
  requireUnique(rows.flatMap((row) => [row.task_id, row.name]));
  return manifest;
}

/**
 * Returns a receipt with its proof of inclusion, which is not yet verified.
 * @type {(bytes: Bytes, taskId: string) => Api.Receipt}
 */
export function parseEvidence(bytes, taskId) {
  const evidence = parseJson(bytes);
  requireMembers(evidence, { receipt: isObject });
  const { receipt } = evidence;
  if (receipt.task_id !== taskId) throw new Error("it is the receipt of another task");
  requireMembers(receipt, kReceipt);
  checkConsistency(receipt);
  if (whyNotReplayable(receipt)) return evidence;
  requireMembers(receipt, kReplayableReceipt);
  requireMembers(receipt.limits, kLimits, "limits.");
  return evidence;
}

/**
 * Returns why no checker can replay a task, or "".
 * @param {Check.Json} receipt
 */
export function whyNotReplayable(receipt) {
  if (receipt.task_type === "zk_proof") return "a proof cannot be run again";
  if ("commitment" in receipt) return "its arguments are private";
  if (receipt.task_type !== "federated_learning") return "";
  return "a training task cannot be run again, because its data belongs to the nodes";
}

/**
 * Returns a list of files, which must be in the canonical form that `stated` has the hash of.
 * @type {(bytes: Bytes, stated: Check.Hashed) => Promise<ListedFile[]>}
 */
export async function parseList(bytes, stated) {
  /** @type {ListedFile[]} */
  const files = parseJson(bytes);
  if (!listOf((file) => isContent(file) && isText(file.path))(files)) {
    throw new Error("it is not a list of files");
  }
  if (files.length > kMaxListedFiles) throw new Error(`it has more than ${kMaxListedFiles} files`);
  const paths = requireUnique(files.map((file) => file.path));
  for (const path of paths) {
    if (!isValidPath(path, paths)) throw new Error(`it has the invalid path "${path}"`);
  }
  const { sha256, size } = await summarize(files);
  if (sha256 !== stated.sha256) throw new Error("it is not in canonical form");
  if (size !== stated.size) throw new Error(`its files have ${size} bytes, not ${stated.size}`);
  return files;
}

/** @type {(path: string, all: Set<string>) => boolean} */
function isValidPath(path, all) {
  /** @param {string} name */
  const isName = (name) => !["", ".", ".."].includes(name) && encode(name).length <= kMaxNameBytes;
  if (encode(path).length > kMaxPathBytes || path.includes("\0")) return false;
  const isBelowFile = [...path.matchAll(/\//g)].some(({ index }) => all.has(path.slice(0, index)));
  return !isBelowFile && path.split("/").every(isName);
}

/** @type {(names: string[]) => Set<string>} */
function requireUnique(names) {
  const seen = new Set();
  for (const name of names) {
    if (seen.has(name)) throw new Error(`it lists "${name}" twice`);
    seen.add(name);
  }
  return seen;
}
