// SPDX-License-Identifier: Apache-2.0
// Signed notes and their keys (C2SP signed-note), and cosignatures (C2SP tlog-cosignature).

import { decode, encode, hex, join, sha256 } from "../hashes.js";

/** @typedef {import("../hashes.js").Bytes} Bytes */
/** @typedef {{name: string, id: string, key: Bytes}} Key */
/** @typedef {{text: string, signatures: {name: string, id: string, bytes: Bytes}[]}} Note */

const kKeyTypes = { log: 1, witness: 4 };
const kKeyBytes = 32;
const kIdBytes = 4;
const kTimeBytes = 8;
const kMostSignatures = 100;

/**
 * Parses verifier keys, one per line. Throws if a line is not a key of that kind.
 * @param {string} text
 * @param {keyof typeof kKeyTypes} kind
 * @returns {Promise<Key[]>}
 */
export async function parseKeys(text, kind) {
  const keys = [];
  for (const line of text.split("\n").map((each) => each.trim())) {
    if (!line || line.startsWith("#")) continue;
    const [, name, id, encoded] = line.match(/^([^+\s]+)\+(\w{8})\+([A-Za-z0-9+/]{44})$/) ?? [];
    const typed = decode(encoded ?? "");
    const hash = await sha256(join(encode(`${name}\n`), typed));
    if (typed[0] !== kKeyTypes[kind] || hex(hash.slice(0, kIdBytes)) !== id.toLowerCase()) {
      throw new Error(`“${line}” is not the verifier key of a ${kind}.`);
    }
    keys.push({ name, id: id.toLowerCase(), key: typed.slice(-kKeyBytes) });
  }
  return keys;
}

/**
 * @param {unknown} note
 * @returns {Note}
 */
export function parseNote(note) {
  const malformed = new Error("the checkpoint is not a signed note");
  if (typeof note !== "string" || !note.includes("\n\n") || !note.endsWith("\n")) throw malformed;
  const end = note.lastIndexOf("\n\n") + 1;
  const lines = note.slice(end + 1, -1).split("\n");
  if (lines.length > kMostSignatures) throw malformed;
  const signatures = lines.map((line) => {
    const [, name, encoded] = line.match(/^— ([^+\s]+) ([A-Za-z0-9+/]{7,}={0,2})$/) ?? [];
    if (!name) throw malformed;
    const bytes = decode(encoded);
    return { name, id: hex(bytes.slice(0, kIdBytes)), bytes: bytes.slice(kIdBytes) };
  });
  return { text: note.slice(0, end), signatures };
}

/** @type {(key: Key, signature: Bytes, message: string) => Promise<boolean>} */
async function verifies({ key }, signature, message) {
  const verifier = await crypto.subtle
    .importKey("raw", key, "Ed25519", false, ["verify"])
    .catch(() => {
      throw new Error("this browser cannot verify Ed25519 signatures", {
        cause: "unsupported_browser",
      });
    });
  return crypto.subtle.verify("Ed25519", verifier, signature, encode(message));
}

/** @type {typeof verifies} */
async function verifiesCosignature(key, bytes, text) {
  if (bytes.length < kTimeBytes) return false;
  const time = new DataView(bytes.buffer).getBigInt64(0);
  const message = `cosignature/v1\ntime ${time}\n${text}`;
  return time >= 0n && verifies(key, bytes.slice(kTimeBytes), message);
}

/**
 * Returns the keys that signed the note. Throws if a signature that names one of them is invalid.
 * @param {Note} note
 * @param {Key[]} keys
 */
export async function signersOf(note, keys, isValid = verifies) {
  const signers = [];
  for (const key of keys) {
    for (const { name, id, bytes } of note.signatures) {
      if (name !== key.name || id !== key.id) continue;
      if (!(await isValid(key, bytes, note.text))) {
        throw new Error(`the signature by ${name} is invalid`);
      }
      signers.push(key);
    }
  }
  return signers;
}

/** @type {(note: Note, witnesses: Key[]) => Promise<Key[]>} */
export const cosignersOf = (note, witnesses) => signersOf(note, witnesses, verifiesCosignature);

/** @type {(a: Key, b: Key) => boolean} */
export const haveSameKey = (a, b) => hex(a.key) === hex(b.key);

/**
 * Counts witnesses. Keys with the same name or the same public key belong to one witness.
 * @param {Key[]} keys
 */
export function countWitnesses(keys) {
  /** @type {Key[]} */
  const distinct = [];
  for (const key of keys) {
    if (!distinct.some((each) => each.name === key.name || haveSameKey(each, key))) {
      distinct.push(key);
    }
  }
  return distinct.length;
}
