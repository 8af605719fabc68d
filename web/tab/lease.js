// SPDX-License-Identifier: Apache-2.0
// Reads leases, and turns one into a call of the sandbox as src/node/run/wasm_execute.cpp does.
import { decode, encode, hex, sha256 } from "../hashes.js";

/** The member `args`, whose elements are numbers and strings. No string can contain its start. */
const ARGS = /"args":(\[(?:[^\]["]|"(?:[^"\\]|\\.)*")*\])/g;

/** The counts of gas that may exceed 2^53. */
const GAS = /"(gas|until_gas)":(\d+)/g;

/**
 * Parses the response to a poll. `args` and counts of gas stay text, because JSON.parse would round
 * 64-bit numbers.
 * @param {string} text
 * @returns {Lease[]}
 */
export function parseLeases(text) {
  const quoted = text.replace(ARGS, (_, args) => `"args":${JSON.stringify(args)}`);
  return JSON.parse(quoted.replace(GAS, '"$1":"$2"')).leases;
}

/**
 * Returns why no tab can run the lease, or "" if one can.
 * @param {Lease} lease
 */
export function refusalOf(lease) {
  if (lease.proof || lease.task_type === "zk_proof") return "a browser tab cannot generate proofs";
  if (lease.fl) return "a browser tab has no training data";
  if (lease.task_type !== "wasm_execution" || typeof lease.args !== "string") {
    return "a browser tab cannot run this kind of task";
  }
  return "";
}

/**
 * @param {LeasedRun} lease
 * @param {(id: string) => Promise<Bytes>} load returns a blob
 * @param {(state: LeasedState) => Promise<Bytes>} loadState
 * @param {number} roomBytes the most that `/out`, the scratch space and a state may each hold
 * @returns {Promise<Invocation>}
 */
export async function invocationOf(lease, load, loadState, roomBytes) {
  const { limits, clock_ns, stretch } = lease;
  const seedSource = lease.seed ?? lease.random_from ?? stretch?.first_task_id ?? lease.task_id;
  /** @type {(id: string | undefined, base64: string | undefined) => Promise<Bytes>} */
  const bytesOf = async (id, base64) => (id ? load(id) : decode(base64 ?? ""));
  const [input, ...contents] = await Promise.all([
    bytesOf(lease.input_blob, lease.input),
    ...(lease.file_contents ?? []).map((each) => bytesOf(each.blob_id, each.bytes)),
  ]);
  /** @type {Invocation} */
  const invocation = {
    function: lease.function ?? "",
    args: lease.args,
    argv: lease.argv,
    env: environmentOf(lease),
    input,
    files: (lease.files ?? []).map(({ path, content, offset, size }) => ({
      path,
      bytes: contents[content].subarray(offset, offset + size),
    })),
    seed: await sha256(encode(`${seedSource}/${lease.rank}`)),
    clockNs: BigInt(clock_ns ?? 0),
    devNull: Boolean(limits.dev_null),
    successCodes: lease.success_codes,
    runningClock: lease.running_clock,
    limits: {
      gas: BigInt(limits.gas),
      memoryBytes: limits.memory_mb * 2 ** 20,
      outputBytes: limits.output_bytes,
      timeMs: lease.max_execution_time_sec * 1_000,
    },
  };
  if (limits.files_bytes !== undefined) {
    const isSegment = clock_ns !== undefined;
    const bytes = Math.min(limits.files_bytes, roomBytes);
    const path = isSegment ? "state" : "out";
    invocation.outputDirectory = { path, bytes, inputsWritable: isSegment };
  }
  if (limits.scratch_bytes !== undefined) {
    invocation.scratch = { bytes: limits.scratch_bytes, availableBytes: roomBytes };
  }
  if (stretch) {
    const { until_gas, from } = stretch;
    invocation.stretch = {
      intervalGas: BigInt(limits.checkpoint_interval ?? 0),
      untilGas: BigInt(until_gas),
      from: from && { hash: bytesOfHash(from.hash), file: await loadState(from) },
      roomBytes,
    };
  }
  return invocation;
}

/** @param {string} hash "sha256:" and hexadecimal digits */
function bytesOfHash(hash) {
  const pairs = hash.slice("sha256:".length).match(/../g) ?? [];
  return Uint8Array.from(pairs, (pair) => Number.parseInt(pair, 16));
}

/**
 * Returns the variables in the order of their names' bytes, which an object does not keep.
 * @param {LeasedRun} lease
 */
function environmentOf({ env, rank, size }) {
  const key = (/** @type {[string, string]} */ [name]) => hex(encode(name));
  const variables = Object.entries(env).sort((a, b) => (key(a) < key(b) ? -1 : 1));
  if (size > 1) variables.push(["VCP_RANK", String(rank)], ["VCP_SIZE", String(size)]);
  return variables;
}
