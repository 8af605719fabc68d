// SPDX-License-Identifier: Apache-2.0
// The node: it registers, sends heartbeats and asks for leases, as src/node/agent.cpp does.
import { Contents } from "./contents.js";
import { Job } from "./job.js";
import { shareLogs } from "./logs.js";
import { outageText, retry } from "./requests.js";
import { MEMORY_BYTES, ROOM_BYTES } from "./sandbox.js";
import { Wakeup } from "./timers.js";

const HEARTBEAT_MS = 5_000;
const SHORTEST_HEARTBEAT_MS = 200;
const IDLE_MS = 60_000;
const NEW_WORK = { isForNewWork: true };

/** @type {Record<string, string | undefined>} */
const REASONS_FOR_NO_WORK = {
  draining: "The mesh’s operator has paused this node.",
  safe_mode: "The coordinator has paused this node, because it was slow to respond or had errors.",
};

/**
 * @param {import("./sandbox.js").Sandbox} sandbox
 * @param {number} cores
 * @returns {Registration}
 */
export function registrationOf(sandbox, cores) {
  return {
    region: "default",
    node_type: "compute",
    capabilities: {
      bandwidth_mbps: 100,
      cpu_cores: cores,
      memory_gb: MEMORY_BYTES / 2 ** 30,
      gpu_available: false,
    },
    slots: cores,
    labels: { runtime: "browser" },
    engine: sandbox.engine,
    features: [...sandbox.features, "transient"],
  };
}

/** One period of work, from a registration until `stop`. */
export class TabNode {
  #coordinator;
  #registration;
  #listener;
  /** @type {JobMeans} */
  #means;
  #ending = new AbortController();
  /** @type {Map<number, Job>} By their epochs. */
  #jobs = new Map();
  #freeSlot = new Wakeup();
  #heartbeatDue = new Wakeup();
  #heartbeatMs = HEARTBEAT_MS;
  /** @type {number | undefined} */
  #latencyMs;
  #obstacle = "";

  /**
   * @param {import("./coordinator.js").Coordinator} coordinator
   * @param {import("./sandbox.js").Sandbox} sandbox
   * @param {number} cores
   * @param {NodeListener} listener
   */
  constructor(coordinator, sandbox, cores, listener) {
    this.#coordinator = coordinator;
    this.#registration = registrationOf(sandbox, cores);
    this.#listener = listener;
    const contents = new Contents(coordinator, ROOM_BYTES, this.#ending.signal);
    this.#means = { coordinator, sandbox, contents, roomBytes: ROOM_BYTES };
  }

  /** Begins to work. Outages are waited out; any other error goes to the listener. */
  start() {
    this.#spawn(this.#run());
  }

  /** Ends all work at once. The promise tells when the coordinator has heard of it, or cannot. */
  stop() {
    this.#ending.abort();
    for (const job of this.#jobs.values()) job.cancel();
    this.#freeSlot.notify();
    this.#heartbeatDue.notify();
    return this.#coordinator.goOffline(this.#registration).catch(() => {}); // Leases expire anyway.
  }

  /** @param {Promise<void>} work */
  #spawn(work) {
    work.catch((error) => this.#ending.signal.aborted || this.#listener.onError(error));
  }

  async #run() {
    const { signal } = this.#ending;
    await this.#insist(() => this.#coordinator.register(this.#registration, signal), NEW_WORK);
    this.#spawn(this.#sendHeartbeats());
    this.#spawn(this.#takeLeases());
    this.#spawn(shareLogs(this.#coordinator, this.#jobs, signal));
  }

  /**
   * @template T
   * @param {() => Promise<T>} attempt
   * @param {typeof NEW_WORK} [options]
   */
  #insist(attempt, options) {
    const show = (/** @type {Error} */ problem) => this.#showState(outageText(problem));
    return retry(attempt, this.#ending.signal, show, options);
  }

  async #sendHeartbeats() {
    while (!this.#ending.signal.aborted) {
      const reply = await this.#insist(() => this.#sendHeartbeat());
      for (const { epoch } of reply.cancelled) this.#jobs.get(epoch)?.cancel();
      this.#showState(REASONS_FOR_NO_WORK[reply.node_status] ?? "");
      this.#listener.onHeartbeat(reply.version);
      await this.#heartbeatDue.wait(Math.min(this.#heartbeatMs, reply.interval_ms));
    }
  }

  async #sendHeartbeat() {
    const leases = [...this.#jobs.values()].map((job) => job.renewal());
    const heartbeat = { telemetry: { avg_latency_ms: this.#latencyMs }, leases };
    const start = performance.now();
    const reply = await this.#coordinator.heartbeat(heartbeat, this.#ending.signal);
    const ms = performance.now() - start;
    this.#latencyMs = 0.7 * (this.#latencyMs ?? ms) + 0.3 * ms;
    return reply;
  }

  async #takeLeases() {
    const { signal } = this.#ending;
    while (!signal.aborted) {
      const free = this.#registration.slots - this.#jobs.size;
      if (free <= 0) {
        await this.#freeSlot.wait(IDLE_MS);
        continue;
      }
      const leases = await this.#insist(() => this.#coordinator.poll(free, signal), NEW_WORK);
      signal.throwIfAborted();
      for (const lease of leases) this.#spawn(this.#work(lease));
    }
  }

  /** @param {Lease} lease */
  async #work(lease) {
    const job = new Job(lease, this.#means);
    this.#jobs.set(lease.epoch, job);
    this.#renewInTime(lease);
    this.#showState();
    const report = await job.run();
    this.#jobs.delete(lease.epoch);
    this.#freeSlot.notify();
    if (report) this.#listener.onReport(lease, report);
    this.#showState();
  }

  /**
   * Makes the heartbeats so frequent that the lease survives the loss of two.
   * @param {Lease} lease
   */
  #renewInTime({ expires_in_ms }) {
    const before = this.#heartbeatMs;
    this.#heartbeatMs = Math.max(Math.min(expires_in_ms / 3, HEARTBEAT_MS), SHORTEST_HEARTBEAT_MS);
    if (this.#heartbeatMs < before) this.#heartbeatDue.notify();
  }

  #showState(obstacle = this.#obstacle) {
    this.#obstacle = obstacle;
    if (!this.#ending.signal.aborted) this.#listener.onState(this.#jobs.size, obstacle);
  }
}
