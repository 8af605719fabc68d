// SPDX-License-Identifier: Apache-2.0
// Follows the links of a receipt to earlier segments and to the tasks whose files it read.

import { encode, same, sha256 } from "../hashes.js";
import { verifyEvidence } from "./evidence.js";
import { checkConsistency, kLevels, kNextSegment, levelOf } from "./method.js";

const kSeedBits = 53;
const kSameInSegments =
  "owner module_id function args argv env input limits size success_codes".split(" ");

/**
 * Lowers the weakest link of a chain to `level`, unless it is already that low.
 * @type {(chain: Pick<Check.Chain, "weakest">, level: string, task: string, reason?: string) => void}
 */
export function weaken(chain, level, task, reason = "") {
  if (kLevels.indexOf(level) < kLevels.indexOf(chain.weakest.level)) {
    chain.weakest = { level, task, reason };
  }
}

/**
 * Verifies every receipt that `head` depends on. Throws if a receipt does not match its link.
 * @param {Check.Json} head
 * @param {Check.Policy} policy
 * @param {Check.Fetch} fetchReceipt
 * @returns {Promise<Check.Chain>}
 */
export async function followChain(head, policy, fetchReceipt) {
  /** @type {Check.Chain} */
  const chain = {
    weakest: { level: levelOf(head), task: head.task_id, reason: "" },
    links: 0,
    bounded: false,
    segments: [],
    first: null,
  };
  /** @type {Map<string, Check.Json>} */
  const sources = new Map();

  /** @param {Check.Json} link */
  async function follow({ task_id: task, receipt_id: id }) {
    if (id === null) return weaken(chain, "unknown", task, "it has no receipt");
    if (chain.links === policy.maxLinks) {
      chain.bounded = true;
      return weaken(chain, "unknown", task, "the check ended before it");
    }
    ++chain.links;
    const evidence = await fetchReceipt(task);
    if (!evidence) return weaken(chain, "unknown", task, "its receipt was deleted");
    return openLinked(evidence, task, id, policy);
  }

  /**
   * Walks back through a run, and returns its first segment if that is known.
   * @param {Check.Json} last
   * @param {string[]} segments Gets the ids of the segments.
   */
  async function followRun(last, segments) {
    for (let receipt = last; ;) {
      segments.push(receipt.task_id);
      weaken(chain, levelOf(receipt), receipt.task_id);
      if (receipt.sources_omitted) {
        weaken(chain, "unknown", receipt.task_id, "its receipt omits some sources");
      }
      for (const link of receipt.sources ?? []) {
        sources.set(`${checked(link).task_id} ${link.receipt_id}`, link);
      }
      if (receipt.previous == null) {
        if (isFirst(receipt)) return receipt;
        weaken(chain, "unknown", receipt.task_id, "it names no earlier segment");
        return null;
      }
      const before = await follow(checked(receipt.previous));
      if (!before) return null;
      await checkSuccession(before, receipt);
      receipt = before;
    }
  }

  chain.first = await followRun(head, chain.segments);
  // The iterator also yields the sources that are added during the loop.
  for (const link of sources.values()) {
    const source = await follow(link);
    if (source) await followRun(source, []);
  }
  return chain;
}

/** @param {Check.Json} link */
function checked(link) {
  const hasId = link?.receipt_id === null || typeof link?.receipt_id === "string";
  if (!hasId || typeof link.task_id !== "string") throw new Error("a link is malformed");
  return link;
}

/**
 * Returns whether a receipt that names no previous segment is known to have none.
 * @param {Check.Json} receipt
 */
export const isFirst = (receipt) =>
  !("clock_ns" in receipt) ||
  (receipt.clock_ns === 0 && (receipt.previous === null || !("files" in receipt)));

/** @type {(evidence: Api.Receipt, task: string, id: string, policy: Check.Policy) => Promise<Check.Json>} */
async function openLinked(evidence, task, id, { keys }) {
  try {
    const found = await verifyEvidence(evidence, keys);
    if (found !== id || evidence.receipt.task_id !== task)
      throw new Error("it does not match the link");
    checkConsistency(evidence.receipt);
    return evidence.receipt;
  } catch (error) {
    throw new Error(`the receipt of task ${task}: ${/** @type {Error} */ (error).message}`);
  }
}

/**
 * Throws unless one segment can follow the other.
 * @type {(before: Check.Json, after: Check.Json) => Promise<void>}
 */
export async function checkSuccession(before, after) {
  const hash = await sha256(encode(String(before.seed)));
  const seed = Number(BigInt.asUintN(kSeedBits, new DataView(hash.buffer).getBigUint64(0)));
  const follows =
    before.exit_code === kNextSegment &&
    before.clock_ns <= after.clock_ns &&
    after.seed === seed &&
    kSameInSegments.every((name) => same(before[name] ?? null, after[name] ?? null));
  if (!follows) throw new Error(`segment ${after.task_id} does not continue ${before.task_id}`);
}
