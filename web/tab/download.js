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

/**
 * Browsers discard what a page has not read yet when a connection breaks, which can be everything.
 * The tab then asks for ranges that are short enough to arrive whole.
 */
const FIRST_RANGE_BYTES = 1 << 20;
const LEAST_RANGE_BYTES = 64 << 10;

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
  #rangeBytes = Infinity;
  #hasBegun = false;
  /** The size of the content, or 0 if the latest response has all that is missing. */
  #total = 0;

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
      this.#hasBegun = false;
      try {
        await this.#fetchMore();
        if (this.size >= this.#total) return this.#body.take();
        if (this.size === before) throw new Problem(0, "the download makes no progress");
        this.#rangeBytes = Math.ceil(1.25 * this.#rangeBytes);
      } catch (error) {
        if (error instanceof Problem && error.status === 416) {
          this.restart();
          throw new Problem(0, "more bytes have arrived than the content has");
        }
        if (!(error instanceof Problem && error.isTransient)) throw error;
        if (this.size > before) continue;
        if (!this.#hasBegun || !this.#shortenRange()) throw error;
      }
    }
  }

  async #fetchMore() {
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
    await this.#coordinator.download(this.#id, {
      headers: { ...this.#range(), ...(prefersBucket && { Prefer: "direct" }) },
      signal: this.#signal,
      bodyFor: ({ status, headers }) => {
        if (prefersBucket && status === 203) return answer;
        this.#hasBegun = true;
        this.#total = Number(headers.get("Content-Range")?.split("/")[1]) || 0;
        return this.#body;
      },
    });
    return answer.size > 0 ? readJson(answer.take()) : undefined;
  }

  /**
   * Returns whether the requested bytes have arrived. If not, the coordinator must send them.
   * @param {ContentLocation} location
   * @returns {Promise<boolean>}
   */
  async #tryBucket(location) {
    const { url, size } = location;
    if (size > this.#mostBytes) throw tooLarge();
    const before = this.size;
    const begun = performance.now();
    let hasResponded = false;
    let hasEnded = false;
    this.#total = size;
    try {
      await stream("GET", url, {
        headers: this.#range(),
        signal: this.#signal,
        silenceMs: BUCKET_SILENCE_MS,
        bodyFor: () => {
          hasResponded = true;
          return this.#body;
        },
      });
      hasEnded = true;
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
    }
    if (this.size === size || (this.size < size && this.size === before + this.#rangeBytes)) {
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
    if (hasResponded && now - begun < BUCKET_SILENCE_MS) {
      if (this.#shortenRange()) return this.#tryBucket(location);
      this.#mayUseBucket = false;
      this.#rangeBytes = Infinity;
    }
    if (now - begun > TOLERABLE_WASTE_MS && now >= avoidedUntil) {
      avoidedUntil = now + avoidanceMs;
      avoidanceMs = Math.min(2 * avoidanceMs, LONGEST_AVOIDANCE_MS);
    }
    return false;
  }

  /** Asks for less from now on. Returns false if the ranges are already the shortest. */
  #shortenRange() {
    if (this.#rangeBytes <= LEAST_RANGE_BYTES) return false;
    this.#rangeBytes = Math.min(Math.ceil(this.#rangeBytes / 2), FIRST_RANGE_BYTES);
    return true;
  }

  /** @returns {Record<string, string>} */
  #range() {
    const last = this.#rangeBytes < Infinity ? this.size + this.#rangeBytes - 1 : "";
    return this.size > 0 || last ? { Range: `bytes=${this.size}-${last}` } : {};
  }
}
