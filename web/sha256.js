// SPDX-License-Identifier: Apache-2.0
// SHA-256 (FIPS 180-4). Browsers offer theirs only to pages with HTTPS or on the same machine, so
// this file has one for all other pages, and for files that are too large to be read at once.

/** @typedef {import("./hashes.js").Bytes} Bytes */

const BLOCK_BYTES = 64;

/** The page handles its events after each part of this size. */
const PART_BYTES = 4 << 20;

/** A larger blob is read in parts. */
const WHOLE_BLOB_BYTES = 256 << 20;

/**
 * @param {Bytes} bytes
 * @returns {Promise<Bytes>}
 */
export async function sha256(bytes) {
  if (crypto.subtle) return new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
  return sha256InParts(bytes.length, async (from, to) => bytes.subarray(from, to));
}

/** @param {Blob} blob */
export async function sha256OfBlob(blob) {
  /** @type {(from: number, to: number) => Promise<Bytes>} */
  const read = async (from, to) => new Uint8Array(await blob.slice(from, to).arrayBuffer());
  return blob.size > WHOLE_BLOB_BYTES
    ? sha256InParts(blob.size, read)
    : sha256(await read(0, blob.size));
}

/**
 * @param {number} size
 * @param {(from: number, to: number) => Promise<Bytes>} read
 */
async function sha256InParts(size, read) {
  const state = Int32Array.from(INITIAL_STATE);
  const whole = size - (size % BLOCK_BYTES);
  for (let at = 0; at < whole; at += PART_BYTES) {
    if (at > 0) await handleEvents();
    compress(state, await read(at, Math.min(at + PART_BYTES, whole)));
  }
  const zeros = new Uint8Array((BLOCK_BYTES + 55 - (size - whole)) % BLOCK_BYTES);
  const bits = size * 8;
  const length = bigEndian([bits / 2 ** 32, bits]);
  compress(state, Uint8Array.of(...(await read(whole, size)), 0x80, ...zeros, ...length));
  return bigEndian([...state]);
}

/** Lets the page handle its events. Unlike a timer, a message is not delayed in a hidden tab. */
async function handleEvents() {
  const { port1, port2 } = new MessageChannel();
  await new Promise((resolve) => {
    port1.onmessage = resolve;
    port2.postMessage(null);
  });
  port1.close();
}

/** @param {number[]} words */
function bigEndian(words) {
  return Uint8Array.from(words.flatMap((word) => [word >>> 24, word >>> 16, word >>> 8, word]));
}

/**
 * Returns the first 32 bits of the fraction of a root of each of the first primes.
 * @param {number} count
 * @param {bigint} degree
 */
function fractionsOfRoots(count, degree) {
  /** @type {bigint[]} */
  const primes = [];
  for (let n = 2n; primes.length < count; n++) {
    if (primes.every((prime) => n % prime !== 0n)) primes.push(n);
  }
  return Int32Array.from(primes, (prime) => {
    let root = 0n;
    for (let bit = 1n << 36n; bit > 0n; bit >>= 1n) {
      if ((root | bit) ** degree <= prime << (32n * degree)) root |= bit;
    }
    return Number(BigInt.asIntN(32, root));
  });
}

const INITIAL_STATE = fractionsOfRoots(8, 2n); // section 5.3.3
const K = fractionsOfRoots(64, 3n); // section 4.2.2

/** @type {(x: number, n: number) => number} */
const rotr = (x, n) => (x >>> n) | (x << (32 - n));

/**
 * Section 6.2.2.
 * @param {Int32Array} state
 * @param {Bytes} blocks
 */
function compress(state, blocks) {
  const view = new DataView(blocks.buffer, blocks.byteOffset, blocks.length);
  const w = new Int32Array(64);
  for (let at = 0; at < blocks.length; at += BLOCK_BYTES) {
    for (let t = 0; t < 16; t++) w[t] = view.getInt32(at + 4 * t);
    for (let t = 16; t < 64; t++) {
      const sigma0 = rotr(w[t - 15], 7) ^ rotr(w[t - 15], 18) ^ (w[t - 15] >>> 3);
      const sigma1 = rotr(w[t - 2], 17) ^ rotr(w[t - 2], 19) ^ (w[t - 2] >>> 10);
      w[t] = sigma1 + w[t - 7] + sigma0 + w[t - 16];
    }
    let [a, b, c, d, e, f, g, h] = state;
    for (let t = 0; t < 64; t++) {
      const t1 = h + (rotr(e, 6) ^ rotr(e, 11) ^ rotr(e, 25)) + ((e & f) ^ (~e & g)) + K[t] + w[t];
      const t2 = (rotr(a, 2) ^ rotr(a, 13) ^ rotr(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
      h = g;
      g = f;
      f = e;
      e = (d + t1) | 0;
      d = c;
      c = b;
      b = a;
      a = (t1 + t2) | 0;
    }
    const next = [a, b, c, d, e, f, g, h];
    for (let i = 0; i < 8; i++) state[i] += next[i];
  }
}
