// SPDX-License-Identifier: Apache-2.0
// Verifies that a receipt is in the log, and counts the witnesses of its checkpoint.

import { canonical, decode, encode, hex, join, sha256 } from "../hashes.js";
import { cosignersOf, countWitnesses, haveSameKey, parseNote, signersOf } from "./notes.js";

/** @typedef {import("../hashes.js").Bytes} Bytes */
/** @typedef {import("./notes.js").Key} Key */

const kLeaf = 0;
const kNode = 1;

/**
 * Returns the receipt's id, which is its entry in the log. Throws unless the evidence is valid.
 * @param {Api.Receipt} evidence
 * @param {Key[]} keys
 */
export async function verifyEvidence(evidence, keys) {
  const { receipt, leaf_index: index, tree_size: size, inclusion_proof: proof } = evidence;
  if (receipt?.constructor !== Object || !Array.isArray(proof)) {
    throw new Error("this is not a receipt with an inclusion proof");
  }
  const tree = await openCheckpoint(evidence.checkpoint, keys);
  if (size !== tree.size) throw new Error("the checkpoint is for a different tree size");
  const entry = await sha256(encode(canonical(receipt)));
  const isLeaf = Number.isSafeInteger(index) && index >= 0 && index < size;
  const root = isLeaf ? await rootOf(entry, index, size, proof.map(decode)) : null;
  if (!root || hex(root) !== tree.root) throw new Error("the log does not contain this receipt");
  return `sha256:${hex(entry)}`;
}

/**
 * Counts the listed witnesses that cosigned a checkpoint. The log cannot be its own witness.
 * @param {string} checkpoint
 * @param {Check.Policy} policy
 */
export async function countCosigners(checkpoint, { keys, witnesses }) {
  const signers = await cosignersOf(parseNote(checkpoint), witnesses);
  return countWitnesses(signers.filter((each) => !keys.some((key) => haveSameKey(key, each))));
}

/**
 * Works like `countCosigners`, but throws if there are too few.
 * @type {typeof countCosigners}
 */
export async function requireCosigners(checkpoint, policy) {
  const count = await countCosigners(checkpoint, policy);
  if (count >= policy.required) return count;
  throw new Error(`${count} of the ${policy.required} required witnesses cosigned the checkpoint`);
}

/**
 * @param {string} checkpoint
 * @param {Key[]} keys
 */
async function openCheckpoint(checkpoint, keys) {
  const note = parseNote(checkpoint);
  const [origin, size, root] = note.text.split("\n");
  const signers = await signersOf(note, keys);
  if (!signers.some((key) => key.name === origin)) {
    const isSameLog = keys.some((key) => key.name === origin);
    throw new Error(explainUnknownSigner(isSameLog), { cause: "unknown_signer" });
  }
  if (!/^(0|[1-9]\d{0,14})$/.test(size) || !root) throw new Error("the checkpoint is malformed");
  return { size: Number(size), root: hex(decode(root)) };
}

/**
 * Anyone can make such a checkpoint, so the advice leads to the operator, not to its key.
 * @param {boolean} isSameLog
 */
function explainUnknownSigner(isSameLog) {
  const cause = isSameLog
    ? "The operator may have rotated the key"
    : "It names another log. A coordinator begins a new log with a new key after a restore or lost commits";
  return (
    `the checkpoint is not signed with the log’s key. ${cause}, but an impostor would look the same. ` +
    "Ask the operator what happened, and pin only a key that you got over a channel that you trust, not from this server."
  );
}

/**
 * Returns the root that an inclusion proof leads to (RFC 9162, section 2.1.3.2), or null if the
 * proof has the wrong length.
 * @param {Bytes} entry
 * @param {number} index
 * @param {number} size
 * @param {Bytes[]} proof
 */
async function rootOf(entry, index, size, proof) {
  let hash = await sha256(join([kLeaf], entry));
  let place = BigInt(index);
  let last = BigInt(size) - 1n;
  for (const sibling of proof) {
    if (last === 0n) return null;
    if (place % 2n === 1n || place === last) {
      hash = await sha256(join([kNode], sibling, hash));
      while (place % 2n === 0n && place !== 0n) {
        place /= 2n;
        last /= 2n;
      }
    } else {
      hash = await sha256(join([kNode], hash, sibling));
    }
    place /= 2n;
    last /= 2n;
  }
  return last === 0n ? hash : null;
}
