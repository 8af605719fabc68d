// SPDX-License-Identifier: Apache-2.0
// Retries a set or a pipeline, in steps if the owner may not have all of its tasks pending at once.

import { Problem, path, post } from "../api.js";
import { make, shortId } from "../dom.js";
import { retryNotes } from "../tasks/retry.js";
import { idOf, kindOf } from "../tasks/table.js";
import { closeDialogs, inform } from "../ui/dialogs.js";
import { goTo, itemLink } from "../ui/links.js";

const kStepIntervalMs = 1_000;

/**
 * Returns the last response, or null if the user stops the retry.
 * @param {string} target
 * @param {object} [options]
 * @param {(report?: Api.RetryReport) => void} [onReport] Called after each step.
 */
async function retryInSteps(target, options, onReport) {
  /** @param {string} [cursor] */
  const step = async (cursor) => {
    const query = { partial: "true", cursor };
    const answer = await post(target, options, { query }).catch((error) => {
      // Only the whole message, and not the list of fields, says how far the retry has come.
      throw error instanceof Problem ? new Problem(error.status, error.message) : error;
    });
    onReport?.(answer.retry);
    return answer;
  };
  let response = await step();
  if (!response.next_cursor) return response;
  const notice = make(
    "p",
    {},
    "The limit of pending tasks is reached, so the rest follow as there is room. If you close this message, they are not run again.",
  );
  inform("Running the tasks again", notice);
  const isShown = () => notice.isConnected && notice.closest("dialog")?.open;
  try {
    while (response.next_cursor) {
      await new Promise((resolve) => setTimeout(resolve, kStepIntervalMs));
      if (!isShown()) return null;
      response = await step(response.next_cursor);
    }
    return response;
  } finally {
    if (isShown()) closeDialogs();
  }
}

/**
 * Retries a set, and says which of its tasks started over or kept old files.
 * @type {(target: string, options?: object) => Promise<void>}
 */
export async function retrySet(target, options) {
  /** @type {HTMLElement[]} */
  const notes = [];
  await retryInSteps(target, options, (report) => notes.push(...retryNotes(report)));
  if (notes.length > 0) inform("Retried with warnings", notes);
}

/**
 * Retries a stage and the later ones that were cancelled.
 * @type {(work: Work, options?: object) => Promise<void>}
 */
export async function retryPipeline(work, options) {
  const target = path(kindOf(work), idOf(work), "retry", "dependents");
  /** @type {HTMLElement[]} */
  const notes = [];
  /** @type {{stages: Api.RetriedStage[]} | null} */
  const response = await retryInSteps(target, options, (each) => notes.push(...retryNotes(each)));
  if (!response) return;
  const { stages } = response;
  const refusals = stages
    .filter((stage) => stage.refusal)
    .map(({ id, is_set, refusal }) =>
      make("p", {}, itemLink(is_set ? "sets" : "tasks", id, shortId(id)), `: ${refusal}`),
    );
  if (refusals.length > 0) inform("Some stages were not run again", [refusals, notes]);
  else if (notes.length > 0) inform("Retried with warnings", notes);
  else goTo(kindOf(work), stages[0].retry_id ?? idOf(work));
}
