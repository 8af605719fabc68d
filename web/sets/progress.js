// SPDX-License-Identifier: Apache-2.0
// The name and the progress of a set, wherever it is shown.

import { count, duration, shortId, stackedLevel } from "../dom.js";

/** @param {Api.Set} set */
export const setName = (set) => set.name || `Set ${shortId(set.set_id)}`;

/** @param {Api.Set} set */
export const timeLeft = (set) => set.seconds_left != null && duration(1_000 * set.seconds_left);

/** @param {Api.Set} set */
export const setProgress = (set) => progressLevel(set, set.tasks + (set.never_submitted ?? 0));

/**
 * @param {Pick<Api.Set, "completed" | "failed" | "cancelled" | "running"> & {repairing?: number}} counts
 * @param {number} all
 */
export function progressLevel({ completed, failed, cancelled, running, repairing = 0 }, all) {
  return stackedLevel({ good: completed, bad: failed, soft: cancelled, calm: running }, all, [
    `${count(completed)} of ${count(all)}`,
    failed > 0 && `, ${count(failed)} failed`,
    cancelled > 0 && `, ${count(cancelled)} cancelled`,
    repairing > 0 && `, repairing ${count(repairing)}`,
  ]);
}
