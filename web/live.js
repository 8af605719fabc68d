// SPDX-License-Identifier: Apache-2.0
// Reads server-sent events. EventSource is not used, because it cannot send the token.

import { request, statusOf } from "./api.js";

const kLongestWaitMs = 15_000;
/** The server sends something at least every 15 seconds, so it is frozen or cut off after this. */
const kLongestSilenceMs = 20_000;

/**
 * Yields the text of a stream as it arrives. Throws if the server falls silent.
 * @param {string} target
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<string>}
 */
async function* arrivals(target, signal) {
  const silent = new AbortController();
  /** @type {<T>(awaited: Promise<T>) => Promise<T>} */
  const inTime = (awaited) => {
    const timer = setTimeout(() => silent.abort(), kLongestSilenceMs);
    return awaited.finally(() => clearTimeout(timer));
  };
  const either = AbortSignal.any([signal, silent.signal]);
  const answer = await inTime(request("GET", target, { signal: either }));
  if (!answer.body) return;
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  yield "";
  for (;;) {
    const { done, value } = await inTime(reader.read());
    if (done) return;
    yield value;
  }
}

/**
 * @param {string} target
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<LiveEvent>}
 */
async function* events(target, signal) {
  let text = "";
  let hasBegun = false;
  for await (const part of arrivals(target, signal)) {
    yield { name: hasBegun ? "heard" : "begun" };
    hasBegun = true;
    text += part;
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

// Returns a controller that aborts once the tab is hidden.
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
 * Calls `tell` with each event until `signal` is aborted. Reports "begun" when missed state must be
 * reloaded, "heard" for each sign of life, and "lost" when the server is unreachable or silent. A
 * hidden tab disconnects and reports "resting", because browsers limit the connections per server
 * across all tabs.
 * @param {(event: LiveEvent) => void} tell
 * @param {AbortSignal} signal
 * @param {string} target
 */
export async function follow(tell, signal, target) {
  let wait = 500;
  while (!signal.aborted) {
    if (document.hidden) {
      tell({ name: "resting" });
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
      tell({ name: "lost" });
      if ([401, 403, 404].includes(statusOf(error))) return;
    } finally {
      hidden.abort();
    }
    await new Promise((resolve) => setTimeout(resolve, wait));
    wait = Math.min(2 * wait, kLongestWaitMs);
  }
}

// Calls `refresh` soon after each `want`. Calls never overlap, and are throttled to take at most a
// fifth of the time.
export class Refresher {
  /** @type {(() => Promise<void>) | null} */
  #refresh;
  #wanted = false;
  #busy = false;
  #endRest = () => {};

  /** @param {() => Promise<void>} refresh */
  constructor(refresh) {
    this.#refresh = refresh;
  }

  want() {
    this.#wanted = true;
    if (!this.#busy) this.#run();
  }

  /** Refreshes without the usual delay, so that users see the effect of their own action. */
  hurry() {
    this.want();
    this.#endRest();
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
      await new Promise((resolve) => {
        this.#endRest = () => resolve(null);
        setTimeout(resolve, rest);
      });
    }
    this.#busy = false;
  }
}
