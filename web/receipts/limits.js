// SPDX-License-Identifier: Apache-2.0
// Compares the limits of a request with those of a receipt.

/** The values that a coordinator gives to the limits that a submission leaves out. */
const kDefaults = {
  gas: 10 ** 15,
  memory_mb: 256,
  output_bytes: 64 << 20,
  files_bytes: 0,
  scratch_bytes: 0,
};
const kDefaultsOfSegment = { ...kDefaults, files_bytes: 1 << 30 };
const kDefaultsWithCheckpoints = { ...kDefaults, gas: String(1n << 62n) };
const kDefaultsOfFirstRelease = { ...kDefaults, gas: 10 ** 10, output_bytes: 1 << 20 };

/** The limits of a request that left all of them out. */
export const kNoLimitsGiven = Object.fromEntries(
  Object.keys(kDefaults).map((name) => [name, null]),
);

/**
 * Returns whether two values are equal, or are the same count in different forms. Gas that may
 * pass 2^53 is written as a string.
 * @type {(one: unknown, other: unknown) => boolean}
 */
export function isSameCount(one, other) {
  /** @param {unknown} value */
  const exact = (value) => (Number.isSafeInteger(value) ? String(value) : value);
  return exact(one) === exact(other);
}

/**
 * Compares the limits. One that is null was left out of the submission, and must have its default.
 * One that is missing is not known.
 * @type {Check.Rule}
 */
export function hasLimits(given, { receipt }) {
  const own = receipt.limits ?? {};
  /** @param {Check.Json} defaults */
  const expected = (defaults) =>
    Object.entries(given)
      .map(([name, limit]) => [name, limit ?? defaults[name]])
      .filter(([, limit]) => limit !== undefined);
  /** @param {ReturnType<typeof expected>} limits */
  const has = (limits) => limits.every(([name, limit]) => isSameCount(limit, own[name] ?? 0));

  const usual = "clock_ns" in receipt ? kDefaultsOfSegment : kDefaults;
  const limits = expected("checkpoints" in receipt ? kDefaultsWithCheckpoints : usual);
  if (has(limits)) {
    // The interval of checkpoints has a rule of its own.
    const known = new Set([...limits.map(([name]) => name), "checkpoint_interval"]);
    return Object.keys({ ...kDefaults, ...own }).every((name) => known.has(name)) ? true : null;
  }
  // A receipt does not name its release, so these limits may be right or may have been lowered.
  return receipt.version === 1 && has(expected(kDefaultsOfFirstRelease)) ? null : false;
}
