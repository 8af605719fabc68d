// SPDX-License-Identifier: Apache-2.0
// Sums up the rows of a set: how they were verified, why they failed and what they cost.

import { find, path } from "../api.js";
import { count, duration, facts, gasCount, make, section, words } from "../dom.js";
import { hasEnded } from "../tasks/table.js";

/** The server reads every row for a summary, so the page rests this many times as long. */
const kRestFactor = 20;

/** @type {(id: string) => Promise<Api.SetSummary | null>} */
export const readSummary = (id) => find(path("sets", id, "summary"));

/** Returns a function that gives a recent summary of a set. */
export function summaryReader() {
  /** @type {Api.SetSummary | null} */
  let summary = null;
  let version = "";
  let restsUntil = 0;
  return async (/** @type {Api.Set} */ set) => {
    const start = performance.now();
    // A running set does not change when one of its nodes is caught.
    if (hasEnded(set) ? version !== JSON.stringify(set) : start >= restsUntil) {
      summary = await readSummary(set.set_id);
      version = JSON.stringify(set);
      restsUntil = start + kRestFactor * (performance.now() - start);
    }
    return summary;
  };
}

/** @param {[name: string, tasks: number][]} counts */
const listed = (counts) =>
  counts
    .filter(([, tasks]) => tasks > 0)
    .map(([name, tasks]) => `${words(name)}: ${count(tasks)}`)
    .join(", ");

/** @param {Api.SetSummary} summary */
export function summarySection(summary) {
  /** @param {number} tasks */
  const ifAny = (tasks) => tasks > 0 && count(tasks);
  const all = facts([
    ["Verification requested", listed(summary.requested.map(({ mode, tasks }) => [mode, tasks]))],
    ["Verification reached", listed(Object.entries(summary.levels))],
    ["Failures", listed(summary.failures.map(({ cause, tasks }) => [cause, tasks]))],
    ["With a saved state", ifAny(summary.resumable)],
    ["Reused", ifAny(summary.reused)],
    ["Repaired", ifAny(summary.repaired)],
    ["With a disputed answer", ifAny(summary.disputed)],
    ["Quorum not drawn", ifAny(summary.quorum_not_drawn)],
    ["Proved with an unsafe development key", ifAny(summary.unsafe_development_key)],
    ["Refused memory and went on", ifAny(summary.memory_refused)],
    ["Runs started", count(summary.attempts)],
    ["Ran for", duration(summary.execution_time_ms)],
    ["Gas", gasCount(summary.gas_used)],
  ]);
  return section("Summary", make("div", { class: "panel" }, all));
}
