// SPDX-License-Identifier: Apache-2.0
// Reads what the receipt of a task with checkpoints says about the intervals of its run.

const kVersionWithCheckpoints = 6;
const kVersionWithResumed = 8;
const kIntervalGasPerMb = 1024n << 20n;
const kCounts = "audits count disputes nodes outvoted owners plans rerun_omitted".split(" ");

/** @param {unknown} value */
const isCount = (value) => Number.isSafeInteger(value) && Number(value) >= 0;

/**
 * Returns how many intervals `rerun` lists, or -1 if they are out of order or not in the run.
 * @param {Check.Json} checks
 */
function countRerun(checks) {
  let count = 0;
  let reached = 0;
  for (const { first, last } of checks.rerun) {
    if (!isCount(first) || !isCount(last)) return -1;
    if (first <= reached || last < first || last > checks.count + 1) return -1;
    count += last - first + 1;
    reached = last;
  }
  return count;
}

/**
 * Returns whether `resumed` is in exactly the receipts of its version, and is well-formed.
 * @param {Check.Json} receipt
 */
function isResumptionConsistent(receipt) {
  const { resumed, checkpoints } = receipt;
  if (receipt.version !== kVersionWithResumed) return resumed === undefined;
  if (typeof resumed?.task_id !== "string" || !Array.isArray(resumed.intervals)) return false;
  let reached = 0;
  for (const { gas, last } of resumed.intervals) {
    if (!isCount(gas) || !isCount(last) || gas < 1 || last <= reached) return false;
    reached = last;
  }
  return reached <= checkpoints?.count && !("reused" in receipt);
}

/**
 * Returns whether `checkpoints` is in the receipts that need it and in no others, is well-formed,
 * and lists every interval as rerun if the receipt claims to be rechecked.
 * @type {(receipt: Check.Json, isRechecked: boolean) => boolean}
 */
export function areIntervalsConsistent(receipt, isRechecked) {
  if (!isResumptionConsistent(receipt)) return false;
  const isExpected =
    receipt.version > kVersionWithCheckpoints
      ? "checkpoints" in receipt
      : receipt.version === kVersionWithCheckpoints;
  const parts = [receipt.checkpoints, receipt.limits?.checkpoint_interval];
  if (parts.some((part) => (part !== undefined) !== isExpected)) return false;
  if (!isExpected) return true;
  if (receipt.size !== 1 || "clock_ns" in receipt) return false;
  const checks = receipt.checkpoints;
  if (!kCounts.every((name) => isCount(checks[name])) || !Array.isArray(checks.rerun)) return false;
  const votes = checks.fewest_votes;
  const rerun = countRerun(checks);
  return (
    (votes === null || (isCount(votes) && votes <= checks.nodes)) &&
    rerun >= 0 &&
    (!isRechecked || rerun === checks.count + 1) &&
    receipt.verification?.mode !== "proof"
  );
}

/**
 * Returns whether `auto` planned anew when other nodes took over. The receipt has the last plan.
 * @param {Check.Json} receipt
 */
export const hasSeveralPlans = (receipt) =>
  receipt.verification?.mode === "auto" && receipt.checkpoints?.plans > 1;

/** @param {Check.Json} checks */
export const isEndingRerun = (checks) => checks.rerun.at(-1)?.last === checks.count + 1;

/**
 * Compares the receipt's interval with the one that follows from a submission's `checkpoint_gas`.
 * @type {Check.Rule}
 */
export function hasIntervalFor(checkpointGas, { receipt }) {
  if (!receipt.checkpoints) return checkpointGas === null;
  const longest = BigInt(receipt.limits.memory_mb) * kIntervalGasPerMb;
  const stretch = BigInt(checkpointGas ?? longest);
  const intervals = (stretch - 1n) / longest + 1n;
  return stretch > 0n && receipt.limits.checkpoint_interval === Number(stretch / intervals);
}

/**
 * Returns one line about the checks of a run, in the words that `vcp` and Python use too.
 * @param {Check.Json} checks
 */
export const describeIntervals = (checks) =>
  `intervals ${checks.count + 1}, ` +
  `run by the coordinator ${countRerun(checks) + checks.rerun_omitted}, ` +
  `nodes ${checks.nodes}, owners ${checks.owners}, ` +
  (checks.fewest_votes === null ? "" : `fewest votes ${checks.fewest_votes}, `) +
  `disputes ${checks.disputes}, audits ${checks.audits}`;
