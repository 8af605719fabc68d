// SPDX-License-Identifier: Apache-2.0
// Byte helpers, hashing, and the canonical JSON encoding of receipts.
import { sha256, sha256OfBlob } from "./sha256.js";

export { sha256 };

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

/** @param {string} text */
export const encode = (text) => new TextEncoder().encode(text);

/** @param {string} base64 */
export function decode(base64) {
  const text = atob(base64);
  return new Uint8Array(text.length).map((_, index) => text.charCodeAt(index));
}

/** @param {Bytes} bytes */
export const hex = (bytes) =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

/** @param {ArrayLike<number>[]} parts */
export function join(...parts) {
  const whole = new Uint8Array(parts.reduce((size, part) => size + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/**
 * Returns the hash and size of a byte array in receipt format.
 * @param {Bytes} bytes
 * @returns {Promise<Check.Hashed>}
 */
export const hashed = async (bytes) => ({
  sha256: `sha256:${hex(await sha256(bytes))}`,
  size: bytes.length,
});

/** @type {(blob: Blob) => Promise<Check.Hashed>} */
export const hashedBlob = async (blob) => ({
  sha256: `sha256:${hex(await sha256OfBlob(blob))}`,
  size: blob.size,
});

/**
 * Returns JSON in the form of RFC 8785. Throws for numbers that no receipt can have.
 * @param {unknown} value
 * @returns {string}
 */
export function canonical(value) {
  if (Array.isArray(value)) return `[${value.map(canonical).join(",")}]`;
  if (typeof value === "number" && !Number.isSafeInteger(value)) {
    throw new Error(`${value} is not an integer below 2^53`);
  }
  if (value === null || typeof value !== "object") return JSON.stringify(value);
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([name, each]) => `${JSON.stringify(name)}:${canonical(each)}`).join(",")}}`;
}

/**
 * Returns whether two values are the same JSON. A missing value equals only another missing one.
 * @type {(a: unknown, b: unknown) => boolean}
 */
export const same = (a, b) => canonical(a) === canonical(b);
