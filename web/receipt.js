// SPDX-License-Identifier: Apache-2.0
// Whether a receipt holds, worked out in the browser: docs/transparency-log.md says how.

const kLeaf = 0;
const kNode = 1;
const kEd25519 = 1;

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

/** @param {string} text */
const encode = (text) => new TextEncoder().encode(text);
/** @param {string} base64 */
const decode = (base64) => Uint8Array.from(atob(base64), (each) => each.charCodeAt(0));
/** @param {Bytes} bytes */
const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
/** @type {(a: Bytes, b: Bytes) => boolean} */
const equal = (a, b) => hex(a) === hex(b);

/** @param {ArrayLike<number>[]} parts */
function join(...parts) {
  const whole = new Uint8Array(parts.reduce((size, part) => size + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/** @param {Bytes} bytes */
const sha256 = async (bytes) => new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));

/**
 * JSON as RFC 8785 writes it; of numbers a receipt has whole ones only.
 * @param {unknown} value
 * @returns {string}
 */
function canonical(value) {
  if (Array.isArray(value)) return `[${value.map(canonical).join(",")}]`;
  if (value === null || typeof value !== "object") return JSON.stringify(value);
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([name, each]) => `${JSON.stringify(name)}:${canonical(each)}`).join(",")}}`;
}

/**
 * The root that an inclusion proof leads to (RFC 9162, section 2.1.3.2); null if its length is
 * wrong.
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

/** @param {string} note */
function parseCheckpoint(note) {
  const end = note.indexOf("\n\n") + 1;
  const [origin, size, root] = note.slice(0, end).split("\n");
  const signatures = note
    .slice(end + 1)
    .split("\n")
    .filter((line) => line.startsWith("— "))
    .map((line) => {
      const [name, text] = line.slice(2).split(" ");
      const bytes = decode(text);
      return { name, keyId: hex(bytes.slice(0, 4)), signature: bytes.slice(4) };
    });
  return {
    signed: encode(note.slice(0, end)),
    origin,
    size: Number(size),
    root: decode(root),
    signatures,
  };
}

/**
 * Whether one of the keys has signed the checkpoint; null if this browser cannot tell.
 * @param {ReturnType<typeof parseCheckpoint>} checkpoint
 * @param {string} keys
 */
async function isSigned(checkpoint, keys) {
  for (const line of keys.split("\n").filter((each) => each)) {
    const [name, keyId] = line.split("+", 2);
    const key = decode(line.slice(name.length + keyId.length + 2));
    const found = checkpoint.signatures.find((each) => each.name === name && each.keyId === keyId);
    if (!found || name !== checkpoint.origin || key[0] !== kEd25519) continue;
    try {
      const verifier = await crypto.subtle.importKey("raw", key.slice(1), "Ed25519", false, [
        "verify",
      ]);
      if (await crypto.subtle.verify("Ed25519", verifier, found.signature, checkpoint.signed))
        return true;
    } catch {
      return null;
    }
  }
  return false;
}

/**
 * Returns what was checked, each with `holds`: true, false, or null if the browser cannot tell.
 * @param {Api.Receipt} evidence
 * @param {Bytes} output The output of the task.
 * @param {string} keys The verifier keys, one per line.
 */
export async function checkReceipt(
  { receipt, leaf_index, tree_size, inclusion_proof, checkpoint },
  output,
  keys,
) {
  const entry = await sha256(encode(canonical(receipt)));
  const note = parseCheckpoint(checkpoint);
  const root = await rootOf(entry, leaf_index, tree_size, inclusion_proof.map(decode));
  const included = note.size === tree_size && root !== null && equal(root, note.root);
  return [
    {
      text: "The receipt matches the output shown here",
      holds: receipt.output.sha256.endsWith(hex(await sha256(output))),
    },
    { text: `It is entry ${leaf_index} of the log’s ${tree_size}`, holds: included },
    { text: "The log’s checkpoint is signed", holds: await isSigned(note, keys) },
  ];
}
