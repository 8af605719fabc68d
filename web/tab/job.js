// SPDX-License-Identifier: Apache-2.0
// The life of one lease: fetching what it needs, running it and reporting the result.
import { invocationOf, refusalOf } from "./lease.js";
import { LiveLog } from "./logs.js";
import { interrupted, resultOf, unfit } from "./report.js";
import { messageOf, Problem, retry, statusOf } from "./requests.js";
import { watchForSuspension } from "./timers.js";

/** The coordinator's answers to a result for a lease that has ended. */
const STALE_STATUSES = [404, 409];

export class Job {
  lease;
  log = new LiveLog();

  #means;
  #ending = new AbortController();
  /** @type {number | undefined} It is set only while the program runs. */
  #runningSince;
  #inputBytes = 0;

  /**
   * @param {Lease} lease
   * @param {JobMeans} means
   */
  constructor(lease, means) {
    this.lease = lease;
    this.#means = means;
  }

  /** Returns the report that the coordinator has accepted, or undefined if the lease was lost. */
  async run() {
    const { signal } = this.#ending;
    try {
      return await this.#report(await this.#execute().catch(resultOfError));
    } catch (error) {
      if (signal.aborted || STALE_STATUSES.includes(statusOf(error))) return undefined;
      throw error;
    } finally {
      this.cancel();
    }
  }

  /** Stops the work, and reports nothing. */
  cancel() {
    this.#ending.abort();
  }

  /** @returns {Renewal} */
  renewal() {
    const { task_id, epoch, max_execution_time_sec } = this.lease;
    if (this.#runningSince === undefined) return { task_id, epoch, preparing: true };
    const seconds = (performance.now() - this.#runningSince) / 1_000;
    return { task_id, epoch, progress: Math.min(seconds / max_execution_time_sec, 1) };
  }

  async #execute() {
    const { lease } = this;
    const { sandbox, contents, roomBytes } = this.#means;
    const { signal } = this.#ending;
    const refusal = refusalOf(lease);
    if (refusal) return unfit(refusal);

    const loadState = (/** @type {LeasedState} */ state) =>
      contents.takeState(lease.task_id, state);
    const invocation = await invocationOf(lease, (id) => this.#load(id), loadState, roomBytes);
    const module = { id: lease.module_id, load: () => contents.get(lease.module_id) };
    let wasSuspended = () => false;
    const onStart = () => {
      this.#runningSince = performance.now();
      wasSuspended = watchForSuspension(signal);
    };
    const onLog = (/** @type {Bytes} */ bytes) => this.log.append(bytes);
    const outcome = await sandbox.run(module, invocation, { signal, onStart, onLog });
    this.#runningSince = undefined;

    if (outcome.status === "timeout" && wasSuspended()) return interrupted("the tab was suspended");
    if (outcome.status === "output_too_large" && (lease.limits.files_bytes ?? 0) > roomBytes) {
      return unfit("it writes more output than this tab has room for");
    }
    const result = resultOf(lease, outcome);
    const last = result.report.checkpoints?.at(-1);
    if (last && outcome.state) contents.keepState(lease.task_id, last.hash, outcome.state);
    return result;
  }

  /** @param {string} id */
  async #load(id) {
    const bytes = await this.#means.contents.get(id);
    this.#inputBytes += bytes.length;
    if (this.#inputBytes <= this.#means.roomBytes) return bytes;
    throw new Error("its inputs are larger than this tab has room for");
  }

  /**
   * @param {LeaseResult} result
   * @returns {Promise<LeaseReport>}
   */
  async #report(result) {
    const { signal } = this.#ending;
    try {
      await retry(() => this.#means.coordinator.report(this.lease, result, signal), signal);
      return result.report;
    } catch (error) {
      const isAboutResult = [400, 413, 422].includes(statusOf(error));
      if (!isAboutResult || result.report.status === "handed_back") throw error;
      return this.#report(unfit(`its result was refused: ${messageOf(error)}`));
    }
  }
}

/**
 * Returns the result for a failure of this tab, which is never the task's fault.
 * @param {unknown} error
 */
function resultOfError(error) {
  if (!(error instanceof Problem)) return unfit(messageOf(error));
  const detail = `cannot fetch its module, input or state: ${error.message}`;
  return error.status === 413 ? unfit(detail) : interrupted(detail);
}
