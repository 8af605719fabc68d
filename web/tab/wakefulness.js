// SPDX-License-Identifier: Apache-2.0
// Asks the browser to keep the page awake. It may refuse, and pages without HTTPS cannot ask.

export const canKeepScreenOn = "wakeLock" in navigator;

/** @type {Promise<WakeLockSentinel | undefined> | undefined} */
let screenLock;

/**
 * Holds a lock until the signal aborts, because Chromium does not freeze a page that holds one.
 * @param {AbortSignal} signal
 */
export function preventFreezing(signal) {
  const released = new Promise((resolve) => signal.addEventListener("abort", resolve));
  navigator.locks?.request("vcp.tab", { mode: "shared" }, () => released).catch(() => {});
}

/**
 * Phones suspend a page when their screen turns off. Call this again whenever the page is hidden
 * or shown, because the browser drops the lock while it is hidden.
 * @param {boolean} isWanted
 */
export function keepScreenOn(isWanted) {
  if (isWanted && canKeepScreenOn && !document.hidden) {
    screenLock ??= navigator.wakeLock.request("screen").catch(() => undefined);
  } else {
    screenLock?.then((lock) => lock?.release());
    screenLock = undefined;
  }
}
