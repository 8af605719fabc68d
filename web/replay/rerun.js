// SPDX-License-Identifier: Apache-2.0
// Runs one task as its receipt describes, and compares the result, as src/cli/receipts does.
import { bytes, words } from "../dom.js";
import { hashed, hex, join, sha256 } from "../hashes.js";
import { sortedByPath, summarize } from "../receipts/comparisons.js";
import { acceptedAnswers } from "../receipts/method.js";
import { invocationOf } from "../tab/lease.js";
import { ROOM_BYTES } from "../tab/sandbox.js";
import { Gap, isGap } from "./findings.js";
import { contentPath, kEmptyHash } from "./folder.js";
import { ordersOfVariables, rulesOf } from "./rules.js";

/** A browser may be many times slower than the node was, and the user can stop it earlier. */
const kSecondsPerCall = 24 * 3600;
const kMaxModuleBytes = 64 << 20;
const kUnlimitedGas = (1n << 64n) - 1n;

/** The largest values that a coordinator accepts. */
const kLargest = {
  size: 1000,
  gas: 1n << 62n,
  memory_mb: 4096,
  output_bytes: 64 << 20,
  files_bytes: 2 ** 34,
  scratch_bytes: 2 ** 34,
};

/** @type {(what: string, here: unknown, there: unknown) => Error} */
const differs = (what, here, there) =>
  new Error(`the replay differs in its ${what}: ${here} here, ${there} in the receipt`);

/** @param {string} reason */
export const notReplayed = (reason) => new Gap(`not replayed: ${reason}`);

/** @param {string} reason */
const beyondBrowser = (reason) => notReplayed(`${reason}. Try vcp receipts replay on Linux`);

/** @param {Check.Json} receipt */
export const inputBytesOf = ({ input, files }) => input.size + (files?.size ?? 0);

export class Rerun {
  #checking;
  #sandbox;
  #task;
  #start;
  /** Gas, and therefore checkpoints, can be compared only under the same rules. */
  #hasSameRules;

  /**
   * @param {Checking} checking
   * @param {import("../tab/sandbox.js").Sandbox} sandbox
   * @param {ExportedTask} task
   * @param {Start} start
   */
  constructor(checking, sandbox, task, start) {
    this.#checking = checking;
    this.#sandbox = sandbox;
    this.#task = task;
    this.#start = start;
    this.#hasSameRules = rulesOf(task.receipt.engine).version === rulesOf(sandbox.engine).version;
  }

  /**
   * Throws unless the result is equal. Returns what the next segment, if any, starts from.
   * @returns {Promise<Start>}
   */
  async run() {
    this.#requireRoom();
    if (this.#task.entry.continues) await this.#compareHandover();
    const { receipt } = this.#task;
    const { orders, areAll } = ordersOfVariables(receipt);
    let difference = "";
    for (const order of orders) {
      try {
        return await this.#runAndCompare(order);
      } catch (error) {
        if (isGap(error)) throw error;
        difference ||= /** @type {Error} */ (error).message;
      }
    }
    if (!areAll) throw new Gap(`${difference}; but the order of its variables is not known`);
    if (!rulesOf(receipt.engine).hasOtherNans) throw new Error(difference);
    throw new Gap(`${difference}; but it ran on a processor whose NaNs have other bits`);
  }

  #requireRoom() {
    const { receipt } = this.#task;
    const asked = { ...receipt.limits, size: receipt.size };
    for (const [name, largest] of Object.entries(kLargest)) {
      if (asked[name] > largest) throw notReplayed(`its ${name} is above the limit of ${largest}`);
    }
    if (this.#checking.folder.open(contentPath(receipt.module_id)).size > kMaxModuleBytes) {
      throw beyondBrowser(`its program is larger than ${bytes(kMaxModuleBytes)}`);
    }
    if (Math.max(inputBytesOf(receipt), receipt.output.size) > ROOM_BYTES) {
      throw beyondBrowser(`its inputs or its output are larger than ${bytes(ROOM_BYTES)}`);
    }
  }

  /** @param {number[]} order */
  async #runAndCompare(order) {
    const { receipt } = this.#task;
    const ranks = await this.#runRanks(order);
    const last = ranks[ranks.length - 1];
    const output = await hashed(join(...ranks.map((rank) => rank.output)));
    compareContent("output", output, receipt.output);
    const written = await hashFiles(last.files ?? []);
    compareContent("files", last.files && (await summarize(written.files)), receipt.output_files);
    if (last.exitCode !== receipt.exit_code) {
      throw differs("exit code", last.exitCode, receipt.exit_code);
    }
    this.#compareGas(ranks);
    return this.#handOver(written, last.clockNs);
  }

  /** @param {number[]} order */
  async #runRanks(order) {
    const { receipt } = this.#task;
    const hasCheckpoints = receipt.checkpoints && this.#hasSameRules;
    const ranks = [];
    // Stopping at too much output bounds the memory that a gang can take.
    for (let room = receipt.output.size; ranks.length < receipt.size && room >= 0;) {
      const call = await this.#invocation(ranks.length);
      call.env = call.env?.map((_, index, sorted) => sorted[order[index] ?? index]);
      /** @type {Outcome} */
      const outcome = await (hasCheckpoints ? this.#runIntervals(call) : this.#call(call));
      // A segment asks for the next one with an exit code.
      const isSegmentEnd = outcome.status === "exit_code" && "clock_ns" in receipt;
      if (outcome.status !== "ok" && !isSegmentEnd) throw differs("status", outcome.status, "ok");
      room -= outcome.output.length;
      ranks.push(outcome);
    }
    return ranks;
  }

  /** @param {number} rank */
  #invocation(rank) {
    const { receipt } = this.#task;
    const { files } = this.#start;
    /** @type {LeasedRun} */
    const lease = {
      .../** @type {LeasedRun} */ (receipt),
      // The random numbers come from the task that first ran.
      task_id: (receipt.resumed ?? receipt.reused ?? receipt).task_id,
      rank,
      input_blob: receipt.input.sha256,
      files: files.map(({ path, size }, content) => ({ path, content, offset: 0, size })),
      file_contents: files.map((file) => ({ blob_id: file.sha256 })),
      max_execution_time_sec: kSecondsPerCall,
      stretch: undefined,
    };
    const load = (/** @type {string} */ hash) => this.#load(hash);
    return invocationOf(lease, load, (state) => load(state.blob_id), ROOM_BYTES);
  }

  /** @param {string} hash */
  async #load(hash) {
    if (hash === kEmptyHash) return new Uint8Array();
    const { folder } = this.#checking;
    return this.#start.computed.get(hash) ?? folder.read(contentPath(hash), Infinity, hash);
  }

  /**
   * Throws a Gap unless a node would have had the same outcome.
   * @param {Invocation} invocation
   */
  async #call(invocation) {
    const { module_id: id, limits } = this.#task.receipt;
    const module = { id, load: () => this.#load(id) };
    const outcome = await this.#sandbox.run(module, invocation, { signal: this.#checking.signal });
    const { status, detail } = outcome;
    if (status === "cancelled") throw notReplayed("you stopped the replay");
    if (status === "handed_back" || status === "timeout") throw beyondBrowser(detail);
    if (status === "output_too_large" && limits.files_bytes > ROOM_BYTES) {
      throw beyondBrowser("it writes more than this browser has room for");
    }
    if (!this.#hasSameRules && (status === "out_of_gas" || status === "stack_overflow")) {
      throw notReplayed(`it ran under other rules, and reaches a limit here (${words(status)})`);
    }
    return outcome;
  }

  /**
   * Runs a task with checkpoints to its end, and compares them.
   * @param {Invocation} invocation
   */
  async #runIntervals(invocation) {
    const { checkpoints: claimed, resumed, limits } = this.#task.receipt;
    /** @type {{gas: number, last: number}[]} */
    const earlierIntervals = resumed?.intervals ?? [];
    const passed = new PassedCheckpoints();
    for (let from; ;) {
      // The run must pause where its interval changed, so it pauses at each checkpoint until then.
      const earlier = earlierIntervals.find(({ last }) => last > passed.count);
      const intervalGas = BigInt(earlier?.gas ?? limits.checkpoint_interval);
      const untilGas = earlier ? passed.gas + 1n : kUnlimitedGas;
      invocation.stretch = { intervalGas, untilGas, from, roomBytes: ROOM_BYTES };
      const outcome = await this.#call(invocation);
      for (const checkpoint of outcome.checkpoints) await passed.add(checkpoint);
      if (!outcome.state || passed.count > claimed.count) {
        passed.compare(claimed);
        return outcome;
      }
      const last = outcome.checkpoints.at(-1);
      if (!last) throw beyondBrowser("it does not reach its next checkpoint");
      from = { hash: last.hash, file: outcome.state };
    }
  }

  /** @param {Outcome[]} ranks */
  #compareGas(ranks) {
    const { receipt, label } = this.#task;
    const { notes } = this.#checking.findings;
    if (!this.#hasSameRules) {
      notes.add(`${label}: it ran under other rules, so gas and checkpoints were not compared`);
      return;
    }
    const gas = ranks.reduce((sum, rank) => sum + rank.gasUsed, 0n);
    if (gas === BigInt(receipt.gas_used)) return;
    // A quorum does not compare gas between nodes with different rules.
    const answers = acceptedAnswers(receipt);
    const wasAnswered = ranks.every(({ gasUsed }, rank) =>
      answers.get(rank)?.some((answer) => String(answer.gas_used) === String(gasUsed)),
    );
    if (!wasAnswered || receipt.checkpoints) throw differs("gas", gas, receipt.gas_used);
    notes.add(`${label}: it used ${gas} gas like an accepted answer, not ${receipt.gas_used}`);
  }

  async #compareHandover() {
    const { clock_ns: statedClock, files: statedFiles } = this.#task.receipt;
    const { clockNs, files } = this.#start;
    if (clockNs !== statedClock) throw differs("starting clock", clockNs, statedClock);
    compareContent("starting state", await summarize(files), statedFiles ?? (await summarize([])));
  }

  /**
   * @param {Start} written
   * @param {bigint} clockNs
   * @returns {Start}
   */
  #handOver({ files: written, computed }, clockNs) {
    const files = sortedByPath([
      ...this.#start.files.filter((file) => !file.path.startsWith("state/")),
      ...written.map((file) => ({ ...file, path: `state/${file.path}` })),
    ]);
    return { files, computed, clockNs: Math.min(Number(clockNs), Number.MAX_SAFE_INTEGER) };
  }
}

/** The number and the chained hash of checkpoints, as a receipt has them. */
class PassedCheckpoints {
  count = 0;
  gas = 0n;
  #hash = new Uint8Array(32);

  /** @param {Checkpoint} checkpoint */
  async add({ gas, hash }) {
    const gasBytes = new Uint8Array(8);
    new DataView(gasBytes.buffer).setBigUint64(0, gas);
    this.#hash = await sha256(join(this.#hash, gasBytes, hash));
    this.gas = gas;
    ++this.count;
  }

  /** @param {Check.Json} claimed */
  compare({ count, sha256: claimedHash }) {
    const hash = `sha256:${hex(this.#hash)}`;
    if (this.count !== count) throw differs("number of checkpoints", this.count, count);
    if (hash !== claimedHash) throw differs("checkpoints", hash, claimedHash);
  }
}

/** @type {(what: string, here?: Check.Hashed, there?: Check.Hashed) => void} */
function compareContent(what, here, there) {
  const [found, stated] = [here, there].map((content) =>
    content ? `${content.sha256} (${content.size} bytes)` : "none",
  );
  if (found !== stated) throw differs(what, found, stated);
}

/** @type {(written: NonNullable<Outcome["files"]>) => Promise<Start>} */
async function hashFiles(written) {
  const files = [];
  const computed = new Map();
  for (const { path, parts } of written) {
    const content = join(...parts);
    const file = { path, ...(await hashed(content)) };
    files.push(file);
    computed.set(file.sha256, content);
  }
  return { files, computed };
}
