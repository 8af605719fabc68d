// SPDX-License-Identifier: Apache-2.0
// Retries a set or a pipeline, in steps if the owner may not have all of its tasks pending at once.

import { post } from "../api.js";
import { make } from "../dom.js";
import { closeDialogs, inform } from "../ui/dialogs.js";

const kStepIntervalMs = 1_000;

/**
 * Returns the last response, or null if the user stops the retry.
 * @param {string} target
 */
export async function retryInSteps(target) {
  /** @param {string} [cursor] */
  const step = (cursor) => post(target, undefined, { query: { partial: "true", cursor } });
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
