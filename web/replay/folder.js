// SPDX-License-Identifier: Apache-2.0
// The files of the chosen folder. A path is only a key among the files that the browser has handed
// over, so no path can lead out of the folder.
import { bytes } from "../dom.js";
import { hashed, hashedBlob } from "../hashes.js";
import { Gap } from "./findings.js";

export const kEmptyHash = "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

/** @param {string} hash */
export const contentPath = (hash) => `content/${hash.slice("sha256:".length)}`;

export class Folder {
  /** @type {string[]} The paths that the browser has given to more than one file. */
  ambiguous = [];
  /** @type {Map<string, File>} */
  #files = new Map();
  /** @type {Set<string>} */
  #used = new Set([".gitattributes"]);
  /** @type {Map<string, Promise<Check.Hashed>>} */
  #hashes = new Map();

  /** @param {Iterable<File>} files */
  constructor(files) {
    for (const file of files) {
      // Chromium turns each backslash into a slash, except in the file's own name.
      const parent = file.webkitRelativePath.slice(0, -file.name.length).replace(/^[^/]*\//, "");
      if (this.#files.has(parent + file.name)) this.ambiguous.push(parent + file.name);
      this.#files.set(parent + file.name, file);
    }
  }

  /** Returns the files that have been asked for below results/. */
  results() {
    const isResult = (/** @type {string} */ path) => path.startsWith("results/");
    return new Map([...this.#files].filter(([path]) => isResult(path) && this.#used.has(path)));
  }

  /** @param {string} path */
  has(path) {
    return this.#files.has(path);
  }

  /**
   * Returns whether a file has been asked for.
   * @param {string} path
   */
  lists(path) {
    return this.#used.has(path);
  }

  countListed() {
    return this.#used.size;
  }

  /** Returns the paths of the files that nothing has asked for. */
  unused() {
    const paths = [...this.#files.keys()].filter((path) => !this.#used.has(path));
    return [...new Set(paths.map((path) => (path.startsWith(".git/") ? ".git/" : path)))].sort();
  }

  /**
   * Returns the bytes of a file. Throws if it is larger than `most`, or lacks the given hash.
   * @param {string} path
   * @param {number} most
   * @param {string} [hash]
   */
  async read(path, most, hash) {
    const content = new Uint8Array(await this.open(path, most).arrayBuffer().catch(unreadable));
    if (hash) requireHash(await hashed(content), hash);
    return content;
  }

  /**
   * Throws unless a file is as expected. Each file is hashed only once.
   * @param {string} path
   * @param {{sha256: string, size?: number, most?: number}} expected
   */
  async compare(path, { sha256, size, most }) {
    const file = this.open(path, most);
    if (size !== undefined && file.size !== size) {
      throw new Error(`it has ${file.size} bytes instead of ${size}`);
    }
    const found = this.#hashes.get(path) ?? hashedBlob(file).catch(unreadable);
    this.#hashes.set(path, found);
    requireHash(await found, sha256);
  }

  /** @param {string} path */
  open(path, most = Infinity) {
    this.#used.add(path);
    const file = this.#files.get(path);
    if (!file) throw new Gap("it is missing");
    if (file.size > most) throw new Error(`it is larger than ${bytes(most)}`);
    return file;
  }
}

/** @type {(found: Check.Hashed, expected: string) => void} */
function requireHash(found, expected) {
  if (found.sha256 !== expected) throw new Error("it was changed: it has another hash");
}

/** @type {(error: Error) => never} */
function unreadable(error) {
  throw new Gap(`the browser cannot read it (${error.name}); choose the folder again`);
}
