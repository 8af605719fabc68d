// SPDX-License-Identifier: Apache-2.0
// Provides modules and inputs by their hash: from memory, the cache or a download. Whatever
// comes from the last two is used only if it has that hash.
import { hex, sha256 } from "../hashes.js";
import { addToCache, findCached } from "./cache.js";
import { Download } from "./download.js";
import { Problem, retry } from "./requests.js";

/** The tasks of a set share most of their files, which need not be hashed for each one. */
const REMEMBERED_BYTES = 64 << 20;

/** With the pauses of `retry`, these take about a minute. Progress starts the count again. */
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
    const download = new Download(this.#coordinator, id, this.#mostBytes, this.#signal);
    let attempts = 0;
    let furthest = 0;
    const giveUpInTime = (/** @type {Problem} */ problem) => {
      if (download.size > furthest) attempts = 0;
      furthest = Math.max(furthest, download.size);
      if (++attempts === DOWNLOAD_ATTEMPTS) throw problem;
    };
    const bytes = await retry(() => checked(download, id), this.#signal, giveUpInTime);
    await addToCache(id, bytes);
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
 * @param {Download} download
 * @param {string} id
 */
async function checked(download, id) {
  const bytes = await download.attempt();
  if (await hasHash(bytes, id)) return bytes;
  download.restart();
  throw new Problem(0, "the download has the wrong hash");
}

/**
 * @param {Bytes} bytes
 * @param {string} id
 */
async function hasHash(bytes, id) {
  return `sha256:${hex(await sha256(bytes))}` === id;
}
