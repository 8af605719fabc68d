// SPDX-License-Identifier: Apache-2.0
// Timers that keep their pace in a hidden tab. Browsers run a hidden page's own timers as rarely as
// once a minute, which would let its leases expire, but they do not slow down a worker's.

export const TIMER_WORKER_URL = new URL("timer_worker.js", import.meta.url);

/** A page whose timers are this late was suspended, or its device was asleep. */
const SUSPENDED_MS = 5_000;

/** @type {Worker | undefined} */
let worker;
/** @type {Map<number, () => void>} */
const sleepers = new Map();
let lastId = 0;

/**
 * Resolves after the delay, or as soon as the signal aborts.
 * @param {number} ms
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
export function sleep(ms, signal) {
  if (signal?.aborted) return Promise.resolve();
  if (!worker) {
    worker = new Worker(TIMER_WORKER_URL);
    worker.addEventListener("message", ({ data }) => sleepers.get(data.id)?.());
  }
  const id = ++lastId;
  worker.postMessage({ id, ms });
  return new Promise((resolve) => {
    const wake = () => {
      sleepers.delete(id);
      clearTimeout(fallback);
      signal?.removeEventListener("abort", wake);
      resolve();
    };
    const fallback = setTimeout(wake, ms); // The worker may have failed to load.
    signal?.addEventListener("abort", wake);
    sleepers.set(id, wake);
  });
}

/** Lets one loop wait for a time or for news. News that came while it was busy counts too. */
export class Wakeup {
  #news = new AbortController();

  notify() {
    this.#news.abort();
  }

  /** @param {number} ms */
  async wait(ms) {
    await sleep(ms, this.#news.signal);
    this.#news = new AbortController();
  }
}

/**
 * Watches until the signal aborts. Returns a function that tells whether the page was suspended.
 * @param {AbortSignal} signal
 */
export function watchForSuspension(signal) {
  let last = Date.now();
  let wasSuspended = false;
  const check = () => {
    wasSuspended ||= Date.now() - last > SUSPENDED_MS;
    last = Date.now();
    return wasSuspended;
  };
  const watch = async () => {
    while (!signal.aborted && !check()) await sleep(1_000, signal);
  };
  watch();
  return check;
}
