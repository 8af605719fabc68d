// SPDX-License-Identifier: Apache-2.0
// Provides modules, inputs and states by their hash: from memory, the cache or a download. Whatever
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
  /** @type {Map<string, {hash: string, file: Bytes}>} By their tasks. The oldest comes first. */
  #states = new Map();

  /**
   * @param {import("./coordinator.js").Coordinator} coordinator
   * @param {number} mostBytes limits each download, and all kept states together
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

  /**
   * Returns a state's file in an array of the caller's own, or throws a Problem. A state is needed
   * only once, so it never enters the cache.
   * @param {string} taskId
   * @param {LeasedState} state
   */
  async takeState(taskId, { hash, blob_id }) {
    const kept = this.#states.get(taskId);
    this.#states.delete(taskId);
    return kept?.hash === hash ? kept.file : this.#download(blob_id);
  }

  /**
   * Keeps the state with which a task has paused, so that its next stretch needs no download.
   * @param {string} taskId
   * @param {string} hash
   * @param {Bytes} file
   */
  keepState(taskId, hash, file) {
    this.#states.delete(taskId);
    this.#states.set(taskId, { hash, file });
    let bytes = [...this.#states.values()].reduce((sum, each) => sum + each.file.length, 0);
    for (const [oldest, each] of this.#states) {
      if (bytes <= this.#mostBytes) break;
      this.#states.delete(oldest);
      bytes -= each.file.length;
    }
  }

  /** @param {string} id */
  async #load(id) {
    const cached = await findCached(id);
    if (cached && (await hasHash(cached, id))) return cached;
    const bytes = await this.#download(id);
    await addToCache(id, bytes);
    return bytes;
  }

  /** @param {string} id */
  #download(id) {
    const download = new Download(this.#coordinator, id, this.#mostBytes, this.#signal);
    let attempts = 0;
    let furthest = 0;
    const giveUpInTime = (/** @type {Problem} */ problem) => {
      if (download.size > furthest) attempts = 0;
      furthest = Math.max(furthest, download.size);
      if (++attempts === DOWNLOAD_ATTEMPTS) throw problem;
    };
    return retry(() => checked(download, id), this.#signal, giveUpInTime);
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
