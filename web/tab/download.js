// SPDX-License-Identifier: Apache-2.0
// Downloads content: from the bucket if the coordinator names one that this tab can reach, and
// otherwise from the coordinator. What has arrived is kept, so a broken download resumes.
import { Body, Problem, readJson, stream, tooLarge } from "./requests.js";

/** It is short, because a firewall may drop packets, and the coordinator has the content too. */
const BUCKET_SILENCE_MS = 5_000;

/** A broken download from the bucket counts as progress only if it brought this much. */
const USEFUL_BYTES = 64 << 10;

/** The bucket is avoided for a while after a failure that cost more time than this. */
const TOLERABLE_WASTE_MS = 500;
const FIRST_AVOIDANCE_MS = 60_000;
const LONGEST_AVOIDANCE_MS = 30 * 60_000;

const LOCATION_BYTES = 64 << 10;

let avoidanceMs = FIRST_AVOIDANCE_MS;
let avoidedUntil = 0;

export class Download {
  #coordinator;
  #id;
  #mostBytes;
  #signal;
  #body;
  #mayUseBucket = true;

  /**
   * @param {import("./coordinator.js").Coordinator} coordinator
   * @param {string} id
   * @param {number} mostBytes also limits what a compressed response may inflate to
   * @param {AbortSignal} signal
   */
  constructor(coordinator, id, mostBytes, signal) {
    this.#coordinator = coordinator;
    this.#id = id;
    this.#mostBytes = mostBytes;
    this.#signal = signal;
    this.#body = new Body(mostBytes);
  }

  /** The number of bytes that have arrived. */
  get size() {
    return this.#body.size;
  }

  /** Discards what has arrived, because it is wrong, and trusts the bucket no longer. */
  restart() {
    this.#body = new Body(this.#mostBytes);
    this.#mayUseBucket = false;
  }

  /** Returns the whole content, or throws a Problem. It goes on as long as it makes progress. */
  async attempt() {
    for (;;) {
      const before = this.size;
      try {
        await this.#fetchRest();
        return this.#body.take();
      } catch (error) {
        if (error instanceof Problem && error.status === 416) {
          this.restart();
          throw new Problem(0, "more bytes have arrived than the content has");
        }
        if (!(error instanceof Problem && error.isTransient && this.size > before)) throw error;
      }
    }
  }

  async #fetchRest() {
    const location = await this.#askCoordinator(
      this.#mayUseBucket && performance.now() >= avoidedUntil,
    );
    if (location && !(await this.#tryBucket(location))) await this.#askCoordinator(false);
  }

  /**
   * Returns where the content is, or nothing if the coordinator has sent the content itself.
   * @param {boolean} prefersBucket
   * @returns {Promise<ContentLocation | undefined>}
   */
  async #askCoordinator(prefersBucket) {
    const answer = new Body(LOCATION_BYTES);
    const options = this.#options();
    if (prefersBucket) options.headers.Prefer = "direct";
    await this.#coordinator.download(this.#id, {
      ...options,
      bodyFor: ({ status }) => (prefersBucket && status === 203 ? answer : this.#body),
    });
    return answer.size > 0 ? readJson(answer.take()) : undefined;
  }

  /**
   * Returns whether the download is complete. If not, the coordinator must send the rest.
   * @param {ContentLocation} location
   */
  async #tryBucket({ url, size }) {
    if (size > this.#mostBytes) throw tooLarge();
    const before = this.size;
    const begun = performance.now();
    let hasEnded = false;
    try {
      await stream("GET", url, { ...this.#options(), silenceMs: BUCKET_SILENCE_MS });
      hasEnded = true;
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
    }
    if (this.size === size) {
      avoidanceMs = FIRST_AVOIDANCE_MS;
      return true;
    }
    if (hasEnded || this.size > size) {
      this.restart();
      return false;
    }
    // The next round resumes with a new URL, provided that the lease still holds.
    if (this.size - before >= USEFUL_BYTES) throw new Problem(0, "the bucket has broken off");
    const now = performance.now();
    if (now - begun > TOLERABLE_WASTE_MS && now >= avoidedUntil) {
      avoidedUntil = now + avoidanceMs;
      avoidanceMs = Math.min(2 * avoidanceMs, LONGEST_AVOIDANCE_MS);
    }
    return false;
  }

  #options() {
    /** @type {Record<string, string>} */
    const headers = this.size > 0 ? { Range: `bytes=${this.size}-` } : {};
    return { headers, signal: this.#signal, bodyFor: () => this.#body };
  }
}
