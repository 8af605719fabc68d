// SPDX-License-Identifier: Apache-2.0
// What happens, as it happens. EventSource could not send the token.

import { request, statusOf } from "./api.js";

const kLongestWaitMs = 15_000;

/**
 * @param {string} target
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<LiveEvent>}
 */
async function* events(target, signal) {
  const answer = await request("GET", target, { signal });
  if (!answer.body) return;
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  yield { name: "begun" };
  let text = "";
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    text += value;
    const blocks = text.split("\n\n");
    text = blocks.pop() ?? "";
    for (const block of blocks) {
      const fields = Object.fromEntries(
        block.split("\n").map((line) => {
          const colon = line.indexOf(": ");
          return [line.slice(0, colon), line.slice(colon + 2)];
        }),
      );
      if (fields.event) yield { name: fields.event, data: JSON.parse(fields.data) };
    }
  }
}

// A controller that aborts once the tab is hidden.
function whenHidden() {
  const hidden = new AbortController();
  const abort = () => hidden.abort();
  document.addEventListener("visibilitychange", abort, { signal: hidden.signal });
  return hidden;
}

function whenVisible() {
  return new Promise((resolve) => {
    document.addEventListener("visibilitychange", resolve, { once: true });
  });
}

/**
 * Calls `tell` with each event until `signal` says stop. "begun" comes whenever what was missed has
 * to be read anew, "lost" when the server cannot be heard. A hidden tab holds no connection:
 * browsers allow few to a server, for all tabs together.
 * @param {(event: LiveEvent) => void} tell
 * @param {AbortSignal} signal
 */
export async function follow(tell, signal, target = "events") {
  let wait = 500;
  while (!signal.aborted) {
    if (document.hidden) {
      await whenVisible();
      continue;
    }
    const hidden = whenHidden();
    try {
      for await (const event of events(target, AbortSignal.any([signal, hidden.signal]))) {
        wait = 500;
        tell(event);
      }
    } catch (error) {
      if (signal.aborted) return;
      if (hidden.signal.aborted) continue;
      if ([401, 403].includes(statusOf(error))) return;
      tell({ name: "lost" });
    } finally {
      hidden.abort();
    }
    await new Promise((resolve) => setTimeout(resolve, wait));
    wait = Math.min(2 * wait, kLongestWaitMs);
  }
}

// Calls `refresh` soon after each `want`, but one at a time, and never so often that it would take
// more than a fifth of the time.
export class Refresher {
  /** @type {(() => Promise<void>) | null} */
  #refresh;
  #wanted = false;
  #busy = false;

  /** @param {() => Promise<void>} refresh */
  constructor(refresh) {
    this.#refresh = refresh;
  }

  want() {
    this.#wanted = true;
    if (!this.#busy) this.#run();
  }

  stop() {
    this.#refresh = null;
  }

  async #run() {
    this.#busy = true;
    while (this.#wanted && this.#refresh && !document.hidden) {
      this.#wanted = false;
      const start = performance.now();
      await this.#refresh();
      const rest = Math.max(1_000, 4 * (performance.now() - start));
      await new Promise((resolve) => setTimeout(resolve, rest));
    }
    this.#busy = false;
  }
}
