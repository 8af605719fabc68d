// SPDX-License-Identifier: Apache-2.0
// Determines from a receipt's answers and verification how its result was checked.

import { areIntervalsConsistent, hasSeveralPlans, isEndingRerun } from "./intervals.js";

/** The verification levels, weakest first. */
export const kLevels = ["unknown", "unchecked", "quorum", "refereed", "rechecked", "proof"];

/** @type {Record<string, string>} */
export const kLevelWords = {
  proof: "a proof",
  rechecked: "rechecked by the coordinator",
  refereed: "a refereed quorum",
  quorum: "a quorum",
  unchecked: "unchecked, one node’s word",
  unknown: "unknown",
};

/** The exit code with which a segment asks for the next one. */
export const kNextSegment = 75;

const kVersions = [1, 2, 3, 4, 5, 6, 7, 8, 9];
const kVersionWithOptions = 7;
const kVersionWithRandomFrom = 9;
const kDefaults = { agree: 2, probability: 1, max_wrong: 1e-4 };
const kProofSettings = ["circuit_id", "bind", "constraints_sha256", "proving_key_sha256"];

/** @param {Check.Json} receipt */
const methodOf = ({ verification }) =>
  (verification?.mode === "auto" ? verification.plan : verification) ?? {};

/**
 * Returns the accepted answers of each rank.
 * @param {Check.Json} receipt
 */
export function acceptedAnswers(receipt) {
  /** @type {Map<number, Check.Json[]>} */
  const ranks = new Map();
  for (const answer of receipt.answers) {
    if (answer.judgement !== "accepted") continue;
    ranks.set(answer.rank, [...(ranks.get(answer.rank) ?? []), answer]);
  }
  return ranks;
}

/**
 * Returns 0 and the codes in a list, in order. Throws if the list is malformed.
 * @param {number[] | null} [list]
 */
export function successCodes(list) {
  const codes = list ?? [];
  if (!Array.isArray(codes) || !codes.every((code) => Number.isInteger(code) && code >= 0)) {
    throw new Error("success_codes is not a list of exit codes");
  }
  return [...new Set([0, ...codes])].sort((a, b) => a - b);
}

/**
 * Returns whether the options of version 7 occur in that version and in no earlier one, and only
 * where they may.
 * @param {Check.Json} receipt
 */
function areOptionsConsistent(receipt) {
  const hasCodes = "success_codes" in receipt;
  const hasClock = "running_clock" in receipt;
  const isSegment = "clock_ns" in receipt;
  const { version } = receipt;
  const hasOptions = hasCodes || hasClock;
  if (hasOptions ? version < kVersionWithOptions : version === kVersionWithOptions) return false;
  if (hasClock && (receipt.running_clock !== true || isSegment)) return false;
  if (!hasCodes) return true;
  const listed = successCodes(receipt.success_codes);
  if (receipt.size !== 1 || (isSegment && listed.includes(kNextSegment))) return false;
  return listed.includes(receipt.exit_code) || (isSegment && receipt.exit_code === kNextSegment);
}

/**
 * Returns whether `random_from` is in exactly the receipts of its version, and is their only source
 * of randomness. The version already excludes `resumed`.
 * @param {Check.Json} receipt
 */
function isRandomnessConsistent(receipt) {
  if (receipt.version !== kVersionWithRandomFrom) return !("random_from" in receipt);
  return typeof receipt.random_from === "string" && !("seed" in receipt || "reused" in receipt);
}

/**
 * Throws unless the receipt is of a known version, and its answers support its result.
 * @param {Check.Json} receipt
 */
export function checkConsistency(receipt) {
  if (!kVersions.includes(receipt.version)) throw new Error("its version is not known");
  if ("commitment" in receipt && receipt.verification?.mode !== "proof") {
    throw new Error("it has a commitment, but no proof");
  }
  if (!areIntervalsConsistent(receipt, methodOf(receipt).rechecked === true)) {
    throw new Error("what it says about checkpoints is inconsistent");
  }
  if (!areOptionsConsistent(receipt)) {
    throw new Error("what it says about success_codes or running_clock is inconsistent");
  }
  if (!isRandomnessConsistent(receipt)) {
    throw new Error("what it says about random_from is inconsistent");
  }
  if (receipt.task_type === "federated_learning") return;
  const ranks = Array.isArray(receipt.answers) ? acceptedAnswers(receipt) : new Map();
  const own = {
    output_sha256: receipt.output?.sha256,
    exit_code: receipt.exit_code,
    files_sha256: receipt.output_files?.sha256,
  };
  /** @type {(answer: Check.Json, model: Check.Json) => boolean} */
  const agrees = (answer, model) =>
    answer.status === "ok" && Object.keys(own).every((name) => answer[name] === model[name]);
  let supported = ranks.size > 0 && ranks.size === receipt.size;
  for (let rank = 0; supported && rank < ranks.size; ++rank) {
    /** @type {Check.Json[]} */
    const answers = ranks.get(rank) ?? [];
    const model = receipt.size === 1 ? own : answers[0];
    supported = answers.length > 0 && answers.every((answer) => agrees(answer, model));
  }
  if (!supported) throw new Error("its accepted answers do not support its result");
}

/**
 * Returns the fewest nodes that agreed on a rank or, with checkpoints, on a part of the run that
 * the coordinator did not run. The answers of such a run cover only its ending.
 * @param {Check.Json} receipt
 */
function fewestVotes(receipt) {
  const votes = [...acceptedAnswers(receipt).values()].map(
    (answers) => new Set(answers.map((answer) => answer.node_id)).size,
  );
  const fewest = votes.length > 0 ? Math.min(...votes) : 0;
  const checks = receipt.checkpoints;
  if (!checks) return fewest;
  return Math.min(checks.fewest_votes ?? 0, isEndingRerun(checks) ? Infinity : fewest);
}

/**
 * Returns whether votes decided a dispute, in a task that was not rechecked.
 * @param {Check.Json} receipt
 */
const hasDispute = ({ answers, checkpoints }) =>
  checkpoints
    ? checkpoints.outvoted > 0
    : answers.some((/** @type {Check.Json} */ answer) => answer.judgement === "disputed");

/** @param {Check.Json} receipt */
export function levelOf(receipt) {
  const method = methodOf(receipt);
  if (method.unsafe_development_key === true) return "unchecked";
  if (receipt.verification?.mode === "proof") return "proof";
  if (method.rechecked === true) return "rechecked";
  if (method.mode !== "quorum") return "unchecked";
  if (method.accepted_adaptively === true || fewestVotes(receipt) < 2) return "unchecked";
  if (hasSeveralPlans(receipt)) return "quorum";
  return method.referee === true && !hasDispute(receipt) ? "refereed" : "quorum";
}

/**
 * Returns whether the receipt's verification is at least as strict as `asked`, and was carried out.
 * @param {Check.Json} asked
 * @param {Check.Json} receipt
 * @returns {boolean}
 */
export function isVerifiedAsAsked(asked, receipt) {
  const mode = receipt.verification?.mode;
  return mode === asked.mode && isAsStrict(asked, receipt) && wasCarriedOut(receipt);
}

/** @type {typeof isVerifiedAsAsked} */
function isAsStrict(asked, receipt) {
  const had = receipt.verification;
  const { agree, probability, max_wrong: risk } = { ...kDefaults, ...asked };
  const owners = !asked.distinct_owners || methodOf(receipt).distinct_owners === true;
  switch (asked.mode) {
    case "quorum":
      return (
        owners &&
        had.agree >= agree &&
        (had.adaptive !== true || (asked.adaptive !== false && !asked.referee)) &&
        (had.referee === true || !asked.referee) &&
        had.max_replicas === (asked.max_replicas ?? had.max_replicas)
      );
    case "recheck":
      return Number(had.probability) >= probability;
    case "auto":
      return owners && Number(had.max_wrong ?? Number.NaN) <= risk;
    case "proof":
      return kProofSettings.every(
        (name) => !asked[name]?.length || JSON.stringify(asked[name]) === JSON.stringify(had[name]),
      );
    default:
      return true;
  }
}

/** @param {Check.Json} receipt */
function wasCarriedOut(receipt) {
  const method = methodOf(receipt);
  if (method.rechecked === true || hasSeveralPlans(receipt)) return true;
  if (method.mode === "recheck") return Number(method.probability) !== 1;
  if (method.mode !== "quorum") return true;
  if (method.referee === true && hasDispute(receipt)) return false;
  const adaptively = method.adaptive === true && method.accepted_adaptively === true;
  return adaptively || fewestVotes(receipt) >= method.agree;
}
