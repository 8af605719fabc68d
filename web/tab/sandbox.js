// SPDX-License-Identifier: Apache-2.0
// Runs tasks in this browser, with the same results and gas as a node. Each task runs in a worker
// that is given nothing but the module and the inputs. See docs/internals/browser.md.

/** The Content-Security-Policy with which worker.js must be served. */
export const WORKER_POLICY = "default-src 'none'; script-src 'wasm-unsafe-eval'";

/** The memory for programs: half of the device's, which only some browsers tell. */
export const MEMORY_BYTES =
  (Math.min(Reflect.get(navigator, "deviceMemory") ?? 4, 8) / 2) * 2 ** 30;

/** A task's inputs, output files, scratch space and state are in memory, each up to this size. */
export const ROOM_BYTES = MEMORY_BYTES / 4;

/** The features of include/vcp/model/run.hpp that the sandbox has in every supported browser. */
const FEATURES = [
  "files",
  "output_files",
  "seed",
  "segments",
  "matrix_product",
  "scratch",
  "dev_null",
  "checkpoints",
  "success_codes",
  "running_clock",
  "resume",
  "random_from",
];

/** Prepared modules are forgotten once their binaries are larger than this together. */
const KEPT_MODULE_BYTES = 128 << 20;

/** Starting a worker or preparing a module may take this long. */
const PREPARATION_MS = 600_000;

/** A longer delay makes `setTimeout` fire at once. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** @type {Failure} */
const CANCELLED = { status: "cancelled", detail: "cancelled while running" };

/** Runs any number of tasks at once, each on a worker of its own. */
export class Sandbox {
  /** The features that a node with this sandbox may declare. */
  features = FEATURES;
  /** The name of the engine, which ends with the version of the rules. */
  engine = "";
  /** @type {Abilities} */
  abilities = { exceptions: false, tailCalls: false, relaxedSimd: false, fusedMultiplyAdd: false };

  #workerUrl;
  #core;
  #closing = new AbortController();
  /** @type {Worker[]} */
  #idle = [];
  /** @type {Map<string, Prepared>} The least recently used comes first. */
  #prepared = new Map();
  /** @type {Map<string, Promise<Reply<"prepare">>>} */
  #preparing = new Map();

  /**
   * Returns a sandbox, or throws an Error that says why this browser cannot run tasks.
   * @param {{workerUrl: string | URL, coreUrl: string | URL}} files worker.js and core.wasm
   */
  static async open({ workerUrl, coreUrl }) {
    const [script, core] = await Promise.all([download(workerUrl), download(coreUrl)]);
    if (script.headers.get("Content-Security-Policy") !== WORKER_POLICY) {
      throw new Error(`${workerUrl} must have the Content-Security-Policy ${WORKER_POLICY}`);
    }
    return Sandbox.start(workerUrl, new Uint8Array(await core.arrayBuffer()));
  }

  /**
   * Works like `open` for a caller that has the core, and has given the worker a strict policy.
   * @param {string | URL} workerUrl
   * @param {Bytes} core
   */
  static async start(workerUrl, core) {
    const sandbox = new Sandbox(workerUrl, core);
    const reply = await sandbox.#ask("probe", {});
    if ("failure" in reply) {
      sandbox.close();
      const message = `This browser cannot run tasks: ${reply.failure.detail}`;
      throw new Error(message, { cause: "unsupported_browser" });
    }
    sandbox.engine = `browser/rules-${reply.answer.rules}`;
    sandbox.abilities = reply.answer.abilities;
    return sandbox;
  }

  /**
   * Use `Sandbox.open` instead.
   * @param {string | URL} workerUrl
   * @param {Bytes} core
   */
  constructor(workerUrl, core) {
    this.#workerUrl = workerUrl;
    this.#core = core;
  }

  /**
   * Runs one call in a new instance. Rejects only if `module.load` does; every other failure is in
   * the outcome. The time limit does not count loading and preparing the module. The state that a
   * stretch continues from is moved to the worker, which leaves the caller's array empty.
   * @param {TabModule} module
   * @param {Invocation} invocation
   * @param {{signal?: AbortSignal, onStart?: () => void, onLog?: (bytes: Bytes) => void}} options
   *   `onStart` is called when the time limit begins. `onLog` receives the first half of the log
   *   as it is written.
   * @returns {Promise<Outcome>}
   */
  async run(module, invocation, { signal, onStart, onLog } = {}) {
    const { stretch } = invocation;
    const preparation = await unlessAborted(this.#prepare(module, stretch !== undefined), signal);
    if ("failure" in preparation) return outcomeOf(preparation.failure, 0);
    const { timeMs } = invocation.limits;
    /** @type {Failure} */
    const onTimeout = { status: "timeout", detail: `not finished after ${timeMs} ms` };
    onStart?.();
    const start = performance.now();
    const request = { prepared: preparation.answer, invocation };
    const transfer = stretch?.from ? [stretch.from.file.buffer] : [];
    const reply = await this.#ask("run", request, { timeMs, onTimeout, signal, onLog, transfer });
    return "failure" in reply ? outcomeOf(reply.failure, performance.now() - start) : reply.answer;
  }

  /** Cancels all tasks, ends all workers and forgets all modules. */
  close() {
    this.#closing.abort();
    for (const worker of this.#idle.splice(0)) worker.terminate();
    this.#prepared.clear();
  }

  /**
   * Returns the module ready to run. Tasks that need it at the same time share the work.
   * @param {TabModule} module
   * @param {boolean} isPausable
   * @returns {Promise<Reply<"prepare">>}
   */
  async #prepare(module, isPausable) {
    const id = isPausable ? `${module.id} pausable` : module.id;
    const known = this.#prepared.get(id);
    if (known) {
      this.#remember(id, known);
      return { answer: known };
    }
    let work = this.#preparing.get(id);
    if (!work) {
      work = this.#loadAndPrepare(id, module, isPausable).finally(() => this.#preparing.delete(id));
      this.#preparing.set(id, work);
    }
    return work;
  }

  /**
   * @param {string} id
   * @param {TabModule} module
   * @param {boolean} isPausable
   */
  async #loadAndPrepare(id, module, isPausable) {
    const binary = await module.load();
    const reply = await this.#ask("prepare", { binary, abilities: this.abilities, isPausable });
    if ("answer" in reply) this.#remember(id, reply.answer);
    return reply;
  }

  /**
   * @param {string} id
   * @param {Prepared} prepared
   */
  #remember(id, prepared) {
    this.#prepared.delete(id);
    let bytes = [...this.#prepared.values()].reduce((sum, each) => sum + each.size, prepared.size);
    for (const [oldest, { size }] of this.#prepared) {
      if (bytes <= KEPT_MODULE_BYTES) break;
      this.#prepared.delete(oldest);
      bytes -= size;
    }
    this.#prepared.set(id, prepared);
  }

  /**
   * Sends a request to an idle worker or a new one. Ending the worker is the only way to stop it.
   * @template {keyof Requests} Kind
   * @param {Kind} kind
   * @param {Requests[Kind]["request"]} request
   * @param {{timeMs?: number, onTimeout?: Failure, signal?: AbortSignal,
   *   onLog?: (bytes: Bytes) => void, transfer?: ArrayBuffer[]}} options
   * @returns {Promise<Reply<Kind>>}
   */
  #ask(kind, request, options = {}) {
    const { timeMs = PREPARATION_MS, onTimeout = handBack("the worker took too long") } = options;
    const signals = [this.#closing.signal, ...(options.signal ? [options.signal] : [])];
    if (signals.some((signal) => signal.aborted)) return Promise.resolve({ failure: CANCELLED });
    return new Promise((resolve) => {
      const used = this.#idle.pop();
      const worker = used ?? new Worker(this.#workerUrl);
      const ended = new AbortController();
      const untilEnded = { signal: ended.signal };
      /** @param {Reply<Kind>} reply */
      const end = (reply) => {
        ended.abort();
        clearTimeout(timer);
        if ("answer" in reply) this.#idle.push(worker);
        else worker.terminate();
        resolve(reply);
      };
      const fail = (/** @type {Failure} */ failure) => () => end({ failure });
      const timer = setTimeout(fail(onTimeout), Math.min(timeMs, LONGEST_TIMER_MS));
      for (const signal of signals) signal.addEventListener("abort", fail(CANCELLED), untilEnded);
      for (const type of ["error", "messageerror"]) {
        worker.addEventListener(type, fail(handBack("the worker failed")), untilEnded);
      }
      worker.addEventListener(
        "message",
        ({ data }) => {
          if ("logged" in data) options.onLog?.(data.logged);
          else if ("timeoutHint" in data) onTimeout.detail += `; ${data.timeoutHint}`;
          else end(data);
        },
        untilEnded,
      );
      try {
        const core = used ? undefined : this.#core;
        worker.postMessage({ kind, core, ...request }, options.transfer ?? []);
      } catch (error) {
        end({ failure: handBack(`the task cannot be copied to a worker: ${error}`) });
      }
    });
  }
}

/** @param {string | URL} url */
async function download(url) {
  const response = await fetch(url);
  if (!response.ok) throw new Error(`${url} cannot be loaded: status ${response.status}`);
  return response;
}

/**
 * @param {string} detail
 * @returns {Failure}
 */
function handBack(detail) {
  return { status: "handed_back", detail };
}

/**
 * Stops waiting for a preparation, which goes on for the other tasks that need it.
 * @param {Promise<Reply<"prepare">>} preparation
 * @param {AbortSignal | undefined} signal
 * @returns {Promise<Reply<"prepare">>}
 */
function unlessAborted(preparation, signal) {
  return new Promise((resolve, reject) => {
    const cancel = () => resolve({ failure: CANCELLED });
    if (signal?.aborted) cancel();
    signal?.addEventListener("abort", cancel);
    preparation.then(resolve, reject).finally(() => signal?.removeEventListener("abort", cancel));
  });
}

/**
 * @param {Failure} failure
 * @param {number} executionMs
 * @returns {Outcome}
 */
function outcomeOf(failure, executionMs) {
  const empty = { output: new Uint8Array(), log: new Uint8Array(), logCutAt: 0, logOmitted: 0 };
  const unused = { exitCode: 0, gasUsed: 0n, clockNs: 0n, checkpoints: [] };
  return { ...failure, ...empty, ...unused, executionMs };
}
