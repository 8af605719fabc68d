// SPDX-License-Identifier: Apache-2.0
// The calls of the node protocol, with a node's token. Each makes one attempt.
import { parseLeases } from "./lease.js";
import { reportText } from "./report.js";
import { readJson, request, stream } from "./requests.js";

const POLL_SEC = 25;
const HEARTBEAT_SILENCE_MS = 10_000;
const LEAVING_SILENCE_MS = 3_000;

/** A page cannot follow an upload's progress, so it allows for a slow line. */
const UPLOAD_SILENCE_MS = 60_000;
const UPLOAD_BYTES_PER_MS = 16;

/** Browsers open six connections to a server. Polls and heartbeats must always find one. */
const TRANSFERS_AT_ONCE = 3;

export class Coordinator {
  #name;
  #token;
  #path;
  #freeTransfers = TRANSFERS_AT_ONCE;
  /** @type {((value?: undefined) => void)[]} */
  #waitingTransfers = [];

  /**
   * @param {string} name
   * @param {string} token
   */
  constructor(name, token) {
    this.#name = name;
    this.#token = token;
    this.#path = `nodes/${encodeURIComponent(name)}`;
  }

  /**
   * @param {Registration} registration
   * @param {AbortSignal} signal
   */
  async register(registration, signal) {
    readJson(await this.#send("POST", "nodes", { json: registration, signal }));
  }

  /**
   * Gives back all leases and takes the node offline. The request outlives the page.
   * @param {Registration} registration
   */
  async goOffline(registration) {
    const json = { ...registration, leaving: true };
    await this.#send("POST", "nodes", { json, keepalive: true, silenceMs: LEAVING_SILENCE_MS });
  }

  /** Removes the node from the mesh. */
  async leave() {
    readJson(await this.#send("POST", `${this.#path}/leave`, {}));
  }

  /**
   * @param {Heartbeat} json
   * @param {AbortSignal} signal
   * @returns {Promise<HeartbeatReply>}
   */
  async heartbeat(json, signal) {
    const options = { json, signal, silenceMs: HEARTBEAT_SILENCE_MS };
    return readJson(await this.#send("PUT", `${this.#path}/heartbeat`, options));
  }

  /**
   * @param {number} most
   * @param {AbortSignal} signal
   * @returns {Promise<Lease[]>}
   */
  async poll(most, signal) {
    const path = `${this.#path}/leases?max=${most}&wait=${POLL_SEC}`;
    const options = { signal, silenceMs: 2_000 * POLL_SEC };
    return readJson(await this.#send("POST", path, options), parseLeases);
  }

  /**
   * @param {LogPart[]} parts
   * @param {AbortSignal} signal
   * @returns {Promise<FollowedLog[]>}
   */
  async shareLogs(parts, signal) {
    const options = { json: { parts }, signal };
    return readJson(await this.#send("POST", `${this.#path}/logs?wait=0`, options)).followed;
  }

  /**
   * @param {string} id
   * @param {StreamOptions} options
   */
  download(id, options) {
    const path = `blobs/${id}/content`;
    return this.#transfer(() => stream("GET", path, { ...options, token: this.#token }));
  }

  /**
   * @param {Lease} lease
   * @param {LeaseResult} result
   * @param {AbortSignal} signal
   */
  async report({ task_id, epoch, rank }, { report, fileParts }, signal) {
    const line = `${reportText({ node_id: this.#name, epoch, rank, ...report })}\n`;
    const type = fileParts ? "application/octet-stream" : "application/json";
    const body = new Blob([line, ...(fileParts ?? [])], { type });
    const path = `tasks/${task_id}/result${fileParts ? "/files" : ""}`;
    const silenceMs = UPLOAD_SILENCE_MS + body.size / UPLOAD_BYTES_PER_MS;
    readJson(await this.#transfer(() => this.#send("POST", path, { body, silenceMs, signal })));
  }

  /** @type {typeof request} */
  #send(method, path, options) {
    return request(method, path, { ...options, token: this.#token });
  }

  /**
   * @template T
   * @param {() => Promise<T>} send
   */
  async #transfer(send) {
    if (this.#freeTransfers-- <= 0) await new Promise((go) => this.#waitingTransfers.push(go));
    try {
      return await send();
    } finally {
      this.#freeTransfers++;
      this.#waitingTransfers.shift()?.();
    }
  }
}
