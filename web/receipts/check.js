// SPDX-License-Identifier: Apache-2.0
// Checks a receipt by the rules of docs/reference/receipts.md. This module does not use the DOM.

import { followChain, weaken } from "./chain.js";
import { kExpectedNames, kRequestRules, kResultRules } from "./comparisons.js";
import { requireCosigners, verifyEvidence } from "./evidence.js";
import { checkConsistency } from "./method.js";

/** The error for a receipt that failed the step named `step`. */
export class CheckFailure extends Error {
  /**
   * @param {string} step
   * @param {string} message
   */
  constructor(step, message) {
    super(message);
    this.step = step;
  }
}

/**
 * Checks a receipt. Throws a CheckFailure for the first step that fails.
 * @param {Api.Receipt} evidence
 * @param {Check.Policy} policy
 * @param {Check.Known} known
 * @param {Check.Fetch} fetchReceipt
 * @returns {Promise<Check.Report>}
 */
export async function checkReceipt(evidence, policy, known, fetchReceipt) {
  const { receipt } = evidence;
  const receiptId = await runStep("evidence", () => verifyEvidence(evidence, policy.keys));
  const cosigners = await runStep("witnesses", () => requireCosigners(evidence.checkpoint, policy));
  await runStep("receipt", () => checkConsistency(receipt));
  const chain = await runStep("chain", () => followChain(receipt, policy, fetchReceipt));
  const compared = await compareAll(known, { receipt, receiptId, chain });
  if (known.asked.sources && !compared.includes("sources")) {
    weaken(chain, "unknown", String(receipt.task_id), "its receipt does not name its sources");
  }
  const names = new Set([...kExpectedNames, ...Object.values(known).flatMap(Object.keys)]);
  for (const name of ["commitment", "checkpoints", "success_codes", "running_clock"]) {
    if (name in receipt) names.add(name);
  }
  if ("clock_ns" in receipt) names.add("segments");
  if ("reused" in receipt) names.add("reuse");
  const notCompared = [...names].filter((name) => !compared.includes(name)).sort();
  return { cosigners, compared, notCompared, chain };
}

/**
 * Returns the names that match.
 * @param {Check.Known} known
 * @param {Omit<Check.Scope, "given">} scope
 */
async function compareAll({ asked, reported, received }, scope) {
  /** @type {(name: string, rule: Check.Rule, given: Check.Json, what: string) => Promise<boolean>} */
  const compare = (name, rule, given, what) =>
    runStep(name, async () => {
      // Unless others are given, only exit code 0 is expected.
      const isImplied = name === "success_codes" && name in scope.receipt && "module_id" in given;
      const matches =
        name in given || isImplied ? await rule(given[name], { ...scope, given }) : null;
      if (matches === false) throw new Error(`the receipt differs from what ${what}`);
      return matches === true;
    });
  const compared = [];
  for (const [name, rule] of Object.entries(kRequestRules)) {
    if (await compare(name, rule, asked, "was asked")) compared.push(name);
    await compare(name, rule, reported, "the server says was asked");
  }
  for (const [name, rule] of Object.entries(kResultRules)) {
    if (await compare(name, rule, received, "was received")) compared.push(name);
  }
  return compared;
}

/**
 * Runs a step. Any exception, such as one caused by a malformed receipt, fails the step.
 * @template T
 * @param {string} name
 * @param {() => T | Promise<T>} step
 * @returns {Promise<T>}
 */
async function runStep(name, step) {
  try {
    return await step();
  } catch (error) {
    throw new CheckFailure(name, /** @type {Error} */ (error).message);
  }
}
