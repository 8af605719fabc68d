// SPDX-License-Identifier: Apache-2.0
// Reads the keys that a user trusts.

import { countWitnesses, parseKeys } from "./notes.js";

const kMaxLinks = 1000;

/** @typedef {{keys: string, witnesses: string, required: string}} Pins As the user typed them. */

/**
 * Returns the policy that the pins stand for. Its `keys` are empty if none is pinned.
 * @param {Pins} pins
 * @returns {Promise<Check.Policy>}
 */
export async function policyOf(pins) {
  const witnesses = await parseKeys(pins.witnesses, "witness");
  const listed = countWitnesses(witnesses);
  const required = pins.required ? Number(pins.required) : listed;
  if (!Number.isInteger(required) || required > listed || required < Math.min(listed, 1)) {
    throw new Error(`Cannot require ${pins.required} of ${listed} distinct witnesses.`);
  }
  return { keys: await parseKeys(pins.keys, "log"), witnesses, required, maxLinks: kMaxLinks };
}
