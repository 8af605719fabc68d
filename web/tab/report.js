// SPDX-License-Identifier: Apache-2.0
// Turns the outcome of a run into the report of include/vcp/model/protocol/report.hpp.
import { encode, hex } from "../hashes.js";

/** A multiple of three, so that the parts of an encoding have no padding between them. */
const BASE64_PART_BYTES = 3 << 12;

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * @param {Lease} lease
 * @param {Outcome} outcome
 * @returns {LeaseResult}
 */
export function resultOf(lease, outcome) {
  if (outcome.status === "handed_back") return unfit(outcome.detail);
  /** @type {LeaseReport} */
  const report = {
    status: outcome.status,
    detail: outcome.detail,
    output: base64(outcome.output),
    exit_code: outcome.exitCode,
    gas_used: String(outcome.gasUsed),
    execution_time_ms: Math.ceil(outcome.executionMs),
    ...logOf(outcome),
  };
  if (lease.clock_ns !== undefined) {
    report.clock_ns = Math.min(Number(outcome.clockNs), Number.MAX_SAFE_INTEGER);
  }
  if (lease.stretch) {
    report.checkpoints = outcome.checkpoints.map(({ gas, hash }) => ({
      gas: String(gas),
      hash: `sha256:${hex(hash)}`,
    }));
  }
  if (outcome.state) {
    report.state_size = outcome.state.length;
    // The next stretch may take the array before this report has been acknowledged.
    return { report, fileParts: [new Blob([outcome.state])] };
  }
  if (!outcome.files?.length) return { report };
  report.files = outcome.files.map(({ path, parts }) => ({
    path,
    size: parts.reduce((sum, part) => sum + part.length, 0),
  }));
  return { report, fileParts: outcome.files.flatMap((file) => file.parts) };
}

/**
 * Returns a report as JSON. Counts of gas become numbers only here, because they may exceed 2^53.
 * @param {LeaseReport & {node_id: string, epoch: number, rank: number}} report
 */
export function reportText(report) {
  return JSON.stringify(report).replace(/"(gas|gas_used)":"(\d+)"/g, '"$1":$2');
}

/**
 * Returns the result for a task that this tab can never run.
 * @param {string} detail
 * @returns {LeaseResult}
 */
export function unfit(detail) {
  return { report: { status: "handed_back", unfit: true, detail } };
}

/**
 * Returns the result for a task that this tab could run another time.
 * @param {string} detail
 * @returns {LeaseResult}
 */
export function interrupted(detail) {
  return { report: { status: "handed_back", detail } };
}

/** @param {Outcome} outcome */
function logOf({ log, logCutAt, logOmitted }) {
  if (logOmitted === 0) return { log: decoder.decode(log) };
  const start = decoder.decode(log.subarray(0, logCutAt));
  return {
    log: start + decoder.decode(log.subarray(logCutAt)),
    log_truncated: true,
    log_cut: { offset: encode(start).length, omitted_bytes: logOmitted },
  };
}

/** @param {Bytes} bytes */
function base64(bytes) {
  let text = "";
  for (let at = 0; at < bytes.length; at += BASE64_PART_BYTES) {
    const part = bytes.subarray(at, at + BASE64_PART_BYTES);
    text += btoa(Reflect.apply(String.fromCharCode, undefined, part));
  }
  return text;
}
