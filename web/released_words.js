// SPDX-License-Identifier: Apache-2.0
// The only module that recognises our own messages by their words. Coordinators before 0.5.0 name
// no causes, and one of them can answer this page while a mesh is being upgraded.

/** @param {Partial<Api.Problem>} problem */
export const causeOfOlderProblem = ({ detail }) =>
  detail?.startsWith("several ids begin with ") ? "ambiguous_id" : undefined;

/**
 * Returns the limit behind an `output_too_large`. No cause tells the two from each other, or from
 * the fixed limit on the number of files.
 * @param {Api.TaskFailure} failure
 */
export function exceededOutputLimit({ detail }) {
  if (detail.includes("output files")) return "files";
  return /output (exceeds|is) \d/.test(detail) ? "output" : undefined;
}
