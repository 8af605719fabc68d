// SPDX-License-Identifier: Apache-2.0
// Sends the logs of running programs to the clients that follow them.
import { encode } from "../hashes.js";
import { Problem } from "./requests.js";
import { sleep } from "./timers.js";

/** A long poll would take one of the browser's few connections, so the tab asks this often. */
const INTERVAL_MS = 1_000;

/** JSON can turn a byte into six, and the coordinator limits the size of a request. */
const LOGS_IN_A_REQUEST = 4;

/** The start of what a program has written to standard error. The sandbox limits its size. */
export class LiveLog {
  #decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  #isText = true;
  #text = "";

  get isEmpty() {
    return this.#text === "";
  }

  /**
   * Ignores everything from the first part that is not UTF-8; the result has the whole log.
   * @param {Bytes} bytes
   */
  append(bytes) {
    try {
      if (this.#isText) this.#text += this.#decoder.decode(bytes, { stream: true });
    } catch {
      this.#isText = false;
    }
  }

  /** @param {number} from a number of bytes */
  after(from) {
    const bytes = encode(this.#text).subarray(from);
    const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
    return { from, size: bytes.length, text };
  }
}

/**
 * Runs until the signal aborts.
 * @param {import("./coordinator.js").Coordinator} coordinator
 * @param {Map<number, import("./job.js").Job>} jobs by their epochs
 * @param {AbortSignal} signal
 */
export async function shareLogs(coordinator, jobs, signal) {
  /** @type {FollowedLog[]} */
  let followed = [];
  while (!signal.aborted) {
    await sleep(INTERVAL_MS, signal);
    if ([...jobs.values()].every((job) => job.log.isEmpty)) continue;
    const parts = followed.flatMap(({ task_id, epoch, from }) => {
      const part = jobs.get(epoch)?.log.after(from);
      return part?.size ? [{ task_id, epoch, ...part }] : [];
    });
    try {
      followed = await coordinator.shareLogs(parts.slice(0, LOGS_IN_A_REQUEST), signal);
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      followed = []; // Heartbeats deal with outages and refusals.
    }
  }
}
