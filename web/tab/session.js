// SPDX-License-Identifier: Apache-2.0
// Starts and stops the node: it opens the sandbox, joins if necessary, and keeps the totals.
import { clearCache } from "./cache.js";
import { Coordinator } from "./coordinator.js";
import { redeem } from "./invitation.js";
import { registrationOf, TabNode } from "./node.js";
import { messageOf, statusOf, withAdvice } from "./requests.js";
import { Sandbox } from "./sandbox.js";
import { preventFreezing } from "./wakefulness.js";

export const WORKER_URL = new URL("worker.js", import.meta.url);
const CORE_URL = new URL("core.wasm", import.meta.url);

const RECENT_TASKS = 10;

/** The coordinator's answers to a node that it no longer knows. */
const REMOVED_STATUSES = [401, 404];

export const SUPPORTED_BROWSERS =
  "Use a current Chrome, Edge, Firefox or Safari, with WebAssembly turned on.";

export class Session {
  membership;
  /** @type {SessionState} */
  state = { stage: "new", running: 0, obstacle: "", error: "", recent: [] };

  #listener;
  /** @type {AbortController | undefined} It is set from `start` until `stop`. */
  #period;
  /** The last start and stop, which the next start must not overtake. */
  #settled = Promise.resolve();
  #version = "";

  /**
   * @param {import("./membership.js").Membership} membership
   * @param {{onChange(): void, onUpgrade(): void}} listener
   */
  constructor(membership, listener) {
    this.membership = membership;
    this.#listener = listener;
  }

  get isActive() {
    return this.#period !== undefined;
  }

  /**
   * @param {string} name It counts only for a node that has not joined yet.
   * @param {number} cores
   */
  start(name, cores) {
    this.stop();
    const period = new AbortController();
    this.#period = period;
    this.membership.claim();
    this.membership.save({ cores });
    preventFreezing(period.signal);
    this.#update({ stage: "starting", error: "" });
    this.#settled = this.#settled
      .then(() => this.#begin(name, cores, period.signal))
      .catch((error) => (period.signal.aborted ? undefined : this.stop(messageOf(error))));
  }

  /**
   * Ends all workers and gives back all leases before it returns, so a closing page can call it.
   * @param {string} error why, unless the visitor has asked for it
   */
  stop(error = "") {
    if (!this.#period) return;
    this.#period.abort();
    this.#period = undefined;
    this.membership.release();
    const stage = this.membership.record.token ? "stopped" : "new";
    this.#update({ stage, running: 0, obstacle: "", error });
  }

  /** Stops if the visitor has started the same node in another tab. */
  yieldToOtherTab() {
    if (this.membership.isInUseElsewhere) this.stop("This node now runs in another tab.");
  }

  /** Removes the node from the mesh, and everything that it has stored from the browser. */
  async leave() {
    this.stop();
    await this.#settled;
    try {
      await this.#coordinator().leave();
    } catch (error) {
      if (!REMOVED_STATUSES.includes(statusOf(error))) {
        const failure = `Leaving failed, because ${messageOf(error)}. Try again.`;
        return this.#update({ error: withAdvice(failure, error) });
      }
    }
    this.membership.forget();
    await clearCache();
    this.#update({ stage: "left", error: "", recent: [] });
  }

  /**
   * @param {string} name
   * @param {number} cores
   * @param {AbortSignal} signal
   */
  async #begin(name, cores, signal) {
    signal.throwIfAborted();
    const sandbox = await openSandbox();
    signal.addEventListener("abort", () => sandbox.close());
    if (signal.aborted) return sandbox.close();
    const { membership } = this;
    if (!membership.record.token) {
      await redeem(membership, membership.record.name || name, registrationOf(sandbox, cores));
      signal.throwIfAborted();
    }
    const node = new TabNode(this.#coordinator(), sandbox, cores, {
      onState: (running, obstacle) => this.#update({ stage: "working", running, obstacle }),
      onReport: (lease, report) => this.#count(lease, report),
      onHeartbeat: (version) => this.#noteHeartbeat(version),
      onError: (error) => this.#fail(error),
    });
    signal.addEventListener("abort", () => {
      this.#settled = node.stop();
    });
    node.start();
  }

  #coordinator() {
    return new Coordinator(this.membership.record.name, this.membership.record.token);
  }

  /**
   * @param {Lease} lease
   * @param {LeaseReport} report
   */
  #count({ task_id, epoch, owner }, { status, execution_time_ms: ms = 0 }) {
    const { record } = this.membership;
    if (status !== "handed_back" && status !== "paused") record.tasks += 1;
    record.busyMs += ms;
    const task = { id: task_id, epoch, owner, status, ms };
    this.#update({ recent: [task, ...this.state.recent].slice(0, RECENT_TASKS) });
  }

  /** @param {string} version */
  #noteHeartbeat(version) {
    this.membership.save();
    this.#version ||= version;
    if (version === this.#version) return;
    // Every further heartbeat would begin the reload again, so a slow page would never load.
    this.stop();
    this.#listener.onUpgrade();
  }

  /** @param {unknown} error */
  #fail(error) {
    if (!REMOVED_STATUSES.includes(statusOf(error))) {
      return this.stop(`This tab has stopped: ${messageOf(error)}. Reload the page to try again.`);
    }
    this.stop();
    this.membership.forget();
    const advice = "To join again, reload the page or ask the sender for a new link.";
    this.#update({ stage: "removed", error: `This node was removed from the mesh. ${advice}` });
  }

  /** @param {Partial<SessionState>} changes */
  #update(changes) {
    Object.assign(this.state, changes);
    this.#listener.onChange();
  }
}

async function openSandbox() {
  try {
    return await Sandbox.open({ workerUrl: WORKER_URL, coreUrl: CORE_URL });
  } catch (error) {
    const isUnsupported = error instanceof Error && error.cause === "unsupported_browser";
    throw new Error(
      isUnsupported
        ? `${messageOf(error)}. ${SUPPORTED_BROWSERS}`
        : `The sandbox cannot be loaded (${messageOf(error)}). Check the connection, and reload the page.`,
    );
  }
}
