// SPDX-License-Identifier: Apache-2.0
// Sends requests to the coordinator, tells its refusals from outages, and retries.
import { Problem as ApiProblem } from "../api.js";
import { sleep } from "./timers.js";

export { messageOf, statusOf } from "../api.js";

/** It is relative to this file, so a proxy may serve the coordinator below any path. */
const API_URL = new URL("../../api/v1/", import.meta.url);

const SILENCE_MS = 30_000;
const RESPONSE_BYTES = 256 << 20;
const FIRST_PAUSE_MS = 200;
const LONGEST_PAUSE_MS = 5_000;
const LONGEST_ASKED_PAUSE_MS = 60_000;

const CERTIFICATE_ADVICE =
  "If this lasts, the mesh may have a new certificate: reload the page. " +
  "If the browser then warns you, ask the sender of the link before you go on.";

/** A failed request. The status is 0 unless the coordinator has answered or a size was refused. */
export class Problem extends ApiProblem {
  /**
   * @param {number} status
   * @param {string} detail
   * @param {number} pauseMs how long the coordinator or a proxy has asked us to wait
   */
  constructor(status, detail, pauseMs = 0) {
    super(status, detail);
    this.pauseMs = pauseMs;
  }

  get isTransient() {
    return [0, 408, 429].includes(this.status) || this.status >= 500;
  }
}

/** A request without any response. Browsers do not tell a page if a certificate was the cause. */
class NoResponse extends Problem {
  constructor() {
    super(0, "the coordinator is not responding");
  }
}

/**
 * Appends what the visitor can do if the browser may have refused the coordinator's certificate.
 * @param {string} sentences
 * @param {unknown} error
 */
export function withAdvice(sentences, error) {
  const mayBeRefused = error instanceof NoResponse && location.protocol === "https:";
  return mayBeRefused ? `${sentences} ${CERTIFICATE_ADVICE}` : sentences;
}

/** @param {Error} problem */
export const outageText = (problem) =>
  withAdvice(`Trying again, because ${problem.message}.`, problem);

/**
 * Sends a request to a path below /api/v1, and returns the body of the response. Throws a Problem
 * unless it succeeds. The request is under way when this function returns.
 * @param {string} method
 * @param {string} path
 * @param {RequestOptions} options
 */
export async function request(method, path, options) {
  const body = new Body(RESPONSE_BYTES);
  await stream(method, path, { ...options, bodyFor: () => body });
  return body.take();
}

/**
 * Sends a request as above, or to a whole URL, and adds the response to a Body of the caller.
 * @param {string} method
 * @param {string} path
 * @param {StreamOptions} options
 */
export async function stream(method, path, options) {
  const { signal, keepalive, silenceMs = SILENCE_MS } = options;
  signal?.throwIfAborted();
  const ending = new AbortController();
  const end = () => ending.abort();
  signal?.addEventListener("abort", end);
  let timer = setTimeout(end, silenceMs);
  const onProgress = () => {
    clearTimeout(timer);
    timer = setTimeout(end, SILENCE_MS);
  };
  try {
    const response = await fetch(new URL(path, API_URL), {
      method,
      headers: headersOf(options),
      body: options.json ? JSON.stringify(options.json) : options.body,
      cache: "no-store",
      signal: ending.signal,
      keepalive,
    });
    if (!response.ok) throw await problemOf(response);
    await options.bodyFor(response).read(response, onProgress);
  } catch (error) {
    end();
    signal?.throwIfAborted();
    throw error instanceof Problem ? error : new NoResponse();
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", end);
  }
}

/**
 * Parses a response. Anything but JSON comes from a proxy or a login page, and so is an outage.
 * @param {Bytes} body
 * @param {(text: string) => any} parse
 */
export function readJson(body, parse = JSON.parse) {
  try {
    return parse(new TextDecoder().decode(body));
  } catch {
    throw new Problem(0, "something other than the coordinator has answered");
  }
}

/**
 * Repeats an attempt after transient problems, with growing pauses, until the signal aborts.
 * A proxy can lengthen a pause only if the attempt `isForNewWork`, because a task may time out.
 * @template T
 * @param {() => Promise<T>} attempt
 * @param {AbortSignal | undefined} signal
 * @param {(problem: Problem) => void} [onFailure] It may throw to give up.
 */
export async function retry(attempt, signal, onFailure, { isForNewWork = false } = {}) {
  for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MS)) {
    signal?.throwIfAborted();
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof Problem && error.isTransient)) throw error;
      onFailure?.(error);
      const askedMs = error.status !== 0 || isForNewWork ? error.pauseMs : 0;
      await sleep(Math.max(askedMs, pause * (0.5 + Math.random() / 2)), signal);
    }
  }
}

/** @param {RequestOptions} options */
function headersOf({ token, json, idempotencyKey, headers: others }) {
  const headers = new Headers(others);
  if (token) headers.set("Authorization", `Bearer ${token}`);
  if (json) headers.set("Content-Type", "application/json");
  if (idempotencyKey) headers.set("Idempotency-Key", idempotencyKey);
  return headers;
}

/** @param {Response} response */
async function problemOf(response) {
  const { status, headers } = response;
  const pauseMs = Math.min(1_000 * Number(headers.get("Retry-After")) || 0, LONGEST_ASKED_PAUSE_MS);
  if (headers.get("Content-Type")?.startsWith("application/problem+json")) {
    // Proxies send problem documents too, but without our member `error`.
    const problem = await response.json();
    if (problem.status && problem.error && problem.detail) {
      return new Problem(status, problem.detail, pauseMs);
    }
  }
  const detail = `a proxy has answered ${status}`;
  // A proxy can only guess how long the coordinator will be away.
  if (status === 404 || status >= 500) return new Problem(0, detail);
  return new Problem(status === 413 ? status : 0, detail, pauseMs);
}

export const tooLarge = () => new Problem(413, "it is larger than this tab has room for");

/** Collects a body from one response, or from several of which each continues the last. */
export class Body {
  size = 0;
  #mostBytes;
  /** @type {Uint8Array[]} */
  #parts = [];

  /** @param {number} mostBytes */
  constructor(mostBytes) {
    this.#mostBytes = mostBytes;
  }

  /**
   * @param {Response} response
   * @param {() => void} onProgress
   */
  async read(response, onProgress) {
    // A server that ignores the range starts again.
    let position = response.status === 206 ? this.size : 0;
    if (position + Number(response.headers.get("Content-Length")) > this.#mostBytes) {
      throw tooLarge();
    }
    const reader = response.body?.getReader();
    while (reader) {
      onProgress();
      const { value } = await reader.read();
      if (!value) break;
      const known = this.size - position;
      position += value.length;
      if (position > this.#mostBytes) throw tooLarge();
      if (position <= this.size) continue;
      this.#parts.push(value.subarray(known));
      this.size = position;
    }
  }

  /** Returns all bytes, and lets go of their parts. */
  take() {
    const bytes = new Uint8Array(this.size);
    for (const part of this.#parts.splice(0).reverse()) {
      this.size -= part.length;
      bytes.set(part, this.size);
    }
    return bytes;
  }
}
