// SPDX-License-Identifier: Apache-2.0
// Provides modules and inputs by their hash: from memory, the cache or the coordinator. Whatever
// comes from the last two is used only if it has that hash.
import { hex, sha256 } from "../hashes.js";
import { addToCache, findCached } from "./cache.js";
import { Problem, retry } from "./requests.js";

/** The tasks of a set share most of their files, which need not be hashed for each one. */
const REMEMBERED_BYTES = 64 << 20;

/** With the pauses of `retry`, these take about a minute. */
const DOWNLOAD_ATTEMPTS = 20;

export class Contents {
  #coordinator;
  #mostBytes;
  #signal;
  /** @type {Map<string, Bytes>} The least recently used comes first. */
  #remembered = new Map();
  #rememberedBytes = 0;
  /** @type {Map<string, Promise<Bytes>>} */
  #loading = new Map();

  /**
   * @param {import("./coordinator.js").Coordinator} coordinator
   * @param {number} mostBytes the size of the largest content that is downloaded
   * @param {AbortSignal} signal ends all downloads
   */
  constructor(coordinator, mostBytes, signal) {
    this.#coordinator = coordinator;
    this.#mostBytes = mostBytes;
    this.#signal = signal;
  }

  /**
   * Returns the content, or throws a Problem. Tasks that need it at the same time share the work.
   * @param {string} id
   */
  async get(id) {
    let bytes = this.#remembered.get(id);
    if (!bytes) {
      const loading = this.#loading.get(id) ?? this.#load(id);
      this.#loading.set(id, loading);
      bytes = await loading.finally(() => this.#loading.delete(id));
    }
    this.#remember(id, bytes);
    return bytes;
  }

  /** @param {string} id */
  async #load(id) {
    const cached = await findCached(id);
    if (cached && (await hasHash(cached, id))) return cached;
    let attempts = 0;
    const giveUpInTime = (/** @type {Problem} */ problem) => {
      if (++attempts === DOWNLOAD_ATTEMPTS) throw problem;
    };
    const bytes = await retry(() => this.#download(id), this.#signal, giveUpInTime);
    await addToCache(id, bytes);
    return bytes;
  }

  /** @param {string} id */
  async #download(id) {
    const bytes = await this.#coordinator.download(id, this.#mostBytes, this.#signal);
    if (!(await hasHash(bytes, id))) throw new Problem(0, "the download has the wrong hash");
    return bytes;
  }

  /**
   * @param {string} id
   * @param {Bytes} bytes
   */
  #remember(id, bytes) {
    if (bytes.length > REMEMBERED_BYTES) return;
    if (!this.#remembered.delete(id)) this.#rememberedBytes += bytes.length;
    this.#remembered.set(id, bytes);
    for (const [oldest, { length }] of this.#remembered) {
      if (this.#rememberedBytes <= REMEMBERED_BYTES) break;
      this.#remembered.delete(oldest);
      this.#rememberedBytes -= length;
    }
  }
}

/**
 * @param {Bytes} bytes
 * @param {string} id
 */
async function hasHash(bytes, id) {
  return `sha256:${hex(await sha256(bytes))}` === id;
}
