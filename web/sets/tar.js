// SPDX-License-Identifier: Apache-2.0
// Writes archives in the POSIX pax format, which allows paths of any length.

import { encode } from "../hashes.js";

const kBlock = 512;

/** @type {(value: number, digits: number) => string} */
const octal = (value, digits) => value.toString(8).padStart(digits, "0");

/** @type {(name: string, type: string, content: Blob) => BlobPart[]} */
function entry(name, type, content) {
  if (content.size >= 8 ** 11) throw new Error(`${name} is too large for an archive.`);
  const header = new Uint8Array(kBlock);
  /** @type {(offset: number, text: string) => void} */
  const put = (offset, text) => header.set(encode(text), offset);
  header.set(encode(name).slice(0, 100));
  put(100, octal(0o644, 7)); // mode
  put(108, octal(0, 7)); // user
  put(116, octal(0, 7)); // group
  put(124, octal(content.size, 11));
  put(136, octal(Math.floor(Date.now() / 1_000), 11));
  put(148, " ".repeat(8)); // The checksum counts its own field as spaces.
  put(156, type);
  put(257, "ustar");
  put(263, "00"); // version
  const checksum = header.reduce((sum, byte) => sum + byte, 0);
  put(148, `${octal(checksum, 6)}\0`);
  return [header, content, new Uint8Array((kBlock - (content.size % kBlock)) % kBlock)];
}

/** @param {string} path */
function pathRecord(path) {
  const rest = encode(` path=${path}\n`);
  // The length at the start of a record includes its own digits.
  const digits = String(rest.length + String(rest.length).length).length;
  return new Blob([String(rest.length + digits), rest]);
}

/** @param {Map<string, Blob>} files Each must be smaller than 8 GiB. */
export function makeTar(files) {
  const parts = [...files].flatMap(([path, content]) => [
    ...(/^[ -~]{1,100}$/.test(path) ? [] : entry("PaxHeader", "x", pathRecord(path))),
    ...entry(path, "0", content),
  ]);
  return new Blob([...parts, new Uint8Array(2 * kBlock)], { type: "application/x-tar" });
}
