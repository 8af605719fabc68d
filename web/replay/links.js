// SPDX-License-Identifier: Apache-2.0
// Checks how the tasks of a folder depend on each other, and matches inputs to their sources.
import { plural } from "../dom.js";
import { checkSuccession, isFirst, weaken } from "../receipts/chain.js";
import { kNextSegment, levelOf } from "../receipts/method.js";
import { isHashed, isText } from "./json.js";

/** @typedef {import("./findings.js").Findings} Findings */
/** @typedef {Map<string, ExportedTask>} TasksById */

/**
 * Records the findings, and connects the segments of each run.
 * @type {(findings: Findings, tasks: ExportedTask[]) => Promise<void>}
 */
export async function checkLinks(findings, tasks) {
  const byId = new Map(tasks.map((task) => [task.entry.task_id, task]));
  const outputs = new Outputs(tasks);
  for (const task of tasks) {
    weaken(findings, levelOf(task.receipt), task.label);
    const isLinked = await findings.attempt(task.label, () => linkSegment(findings, task, byId));
    if (!isLinked) task.obstacle ||= "the segment before it is missing or does not match";
    const sources = findSources(findings, task, byId);
    if (!task.entry.continues) matchInputs(findings, task, sources, outputs);
  }
  for (const { receipt, label, next } of tasks) {
    if ("clock_ns" in receipt && receipt.exit_code === kNextSegment && !next) {
      findings.notes.add(`${label}: it asks for another segment, which is not in the folder`);
    }
  }
}

/**
 * Returns false if the task continues an absent segment, and throws if their link is wrong.
 * @type {(findings: Findings, task: ExportedTask, byId: TasksById) => Promise<boolean>}
 */
async function linkSegment(findings, task, byId) {
  const { entry, receipt } = task;
  const { previous } = receipt;
  const before = byId.get(entry.continues ?? previous?.task_id);
  if (!before) {
    if (entry.continues || previous || !isFirst(receipt)) {
      noteUnknown(findings, task, "the first segment of its run is not in the folder");
    }
    return !entry.continues;
  }
  if (!entry.continues) throw new Error(`the manifest omits that it continues ${before.label}`);
  // Receipts from release 0.2.0 do not name the previous segment.
  const isNamed =
    previous === undefined ||
    (previous?.task_id === entry.continues &&
      [null, before.receiptId].includes(previous.receipt_id));
  if (!isNamed) throw new Error(`its receipt does not continue that of ${before.label}`);
  await checkSuccession(before.receipt, receipt);
  before.next = task;
  return true;
}

/**
 * Returns the task's sources that are in the folder with the receipts that it names.
 * @type {(findings: Findings, task: ExportedTask, byId: TasksById) => ExportedTask[]}
 */
function findSources(findings, task, byId) {
  const { sources = [], sources_omitted: omitted } = task.receipt;
  if (omitted) noteUnknown(findings, task, `its receipt omits ${omitted} of its sources`);
  const found = [];
  for (const { task_id: id, receipt_id: receiptId } of sources) {
    const source = byId.get(id);
    if (receiptId === null) noteUnknown(findings, task, `its source ${id} has no receipt`);
    else if (!source) noteUnknown(findings, task, `its source ${id} is not in the folder`);
    else if (source.receiptId === receiptId) found.push(source);
    else findings.differences.add(`${task.label}: it names another receipt for ${source.label}`);
  }
  return found;
}

/** @type {(findings: Findings, task: ExportedTask, reason: string) => void} */
function noteUnknown(findings, { label }, reason) {
  findings.notes.add(`${label}: ${reason}`);
  weaken(findings, "unknown", label);
}

/**
 * @param {Findings} findings
 * @param {ExportedTask} task
 * @param {ExportedTask[]} sources
 * @param {Outputs} outputs
 */
function matchInputs(findings, { receipt, label, given }, sources, outputs) {
  const hashes = new Set(given.map((file) => file.sha256));
  const matched = new Set();
  for (const source of sources) {
    const shared = outputs.writtenBy(source, hashes);
    for (const hash of shared) matched.add(hash);
    if (shared.length > 0) continue;
    findings.notes.add(`${label}: its source ${source.label} matches none of its inputs`);
  }
  /**
   * Steps of `vcp exec` pass files and output through the author's disk, which no receipt records.
   * @type {(what: string, content: Check.Hashed) => void}
   */
  const listAsAuthors = (what, { size, sha256 }) => {
    const input = `${what} (${plural(size, "byte")}, ${sha256})`;
    const writer = outputs.files.before(receipt, sha256) ?? outputs.printed.before(receipt, sha256);
    if (!writer || size === 0) findings.authorsInputs.set(input, "");
    else if (!findings.authorsInputs.has(input)) findings.authorsInputs.set(input, writer.label);
  };
  if (isHashed(receipt.input) && receipt.input.size > 0)
    listAsAuthors("standard input", receipt.input);
  for (const file of given) {
    const { path, sha256 } = file;
    const mayBeOmitted = receipt.sources_omitted && outputs.files.before(receipt, sha256);
    if (matched.has(sha256) || mayBeOmitted) ++findings.counts.matchedInputs;
    else listAsAuthors(`/${path}`, file);
  }
}

/** @type {(receipt: Check.Json) => string} */
const completionOf = ({ completed_at: time }) => (isText(time) ? time : "");

/** The task that first wrote each content. */
class FirstWriters {
  /** @type {Map<string, ExportedTask>} */
  #first = new Map();

  /**
   * @param {string} hash
   * @param {ExportedTask} writer
   */
  add(hash, writer) {
    const first = this.#first.get(hash);
    if (first && completionOf(first.receipt) <= completionOf(writer.receipt)) return;
    this.#first.set(hash, writer);
  }

  /**
   * Returns it only if it completed before the reader. A later one may only have copied it.
   * @param {Check.Json} reader
   * @param {string} hash
   */
  before(reader, hash) {
    const first = this.#first.get(hash);
    return first && completionOf(first.receipt) < completionOf(reader) ? first : undefined;
  }
}

/** An index of what the tasks wrote. */
class Outputs {
  files = new FirstWriters();
  printed = new FirstWriters();
  /** @type {Map<ExportedTask, Set<string>>} */
  #byTask = new Map();

  /** @param {ExportedTask[]} tasks */
  constructor(tasks) {
    for (const task of tasks) {
      const hashes = new Set(task.written.map((file) => file.sha256));
      this.#byTask.set(task, hashes);
      for (const hash of hashes) this.files.add(hash, task);
      this.printed.add(task.receipt.output.sha256, task);
    }
  }

  /**
   * Returns those of the hashes that a task wrote. It walks the smaller set, so that neither
   * splitting nor joining a wide stage takes quadratic time.
   * @param {ExportedTask} task
   * @param {Set<string>} hashes
   */
  writtenBy(task, hashes) {
    const written = this.#byTask.get(task) ?? new Set();
    const [few, many] = written.size < hashes.size ? [written, hashes] : [hashes, written];
    return [...few].filter((hash) => many.has(hash));
  }
}
