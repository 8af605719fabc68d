// SPDX-License-Identifier: Apache-2.0
// Collects the findings of a check, in the terms of docs/reference/export-folders.md.

/** The error for something that could not be checked. Any other error is a difference. */
export class Gap extends Error {}

export class Findings {
  /** @type {Set<string>} */
  differences = new Set();
  /** @type {Set<string>} */
  gaps = new Set();
  /** @type {Set<string>} */
  notes = new Set();
  /**
   * The inputs that match no source, each with an earlier task that wrote the same bytes, or "".
   * @type {Map<string, string>}
   */
  authorsInputs = new Map();
  /** The number of rows that the folder itself marks. */
  inDoubt = 0;
  weakest = { level: "proof", task: "", reason: "" };

  /** The hash of the manifest. */
  hash = "";
  counts = { tasks: 0, logged: 0, equal: 0, different: 0, notDrawn: 0, matchedInputs: 0 };

  /**
   * Returns the result of a step. If the step throws, records a finding about `subject` instead.
   * @template T
   * @param {string} subject
   * @param {() => Promise<T>} step
   * @returns {Promise<T | undefined>}
   */
  async attempt(subject, step) {
    try {
      return await step();
    } catch (error) {
      const list = isGap(error) ? this.gaps : this.differences;
      list.add(`${subject}: ${/** @type {Error} */ (error).message}`);
      return undefined;
    }
  }
}

/**
 * Returns whether an error says nothing against the folder. Browsers throw a RangeError when they
 * lack memory.
 * @param {unknown} error
 */
export const isGap = (error) => error instanceof Gap || error instanceof RangeError;
