// SPDX-License-Identifier: Apache-2.0
// Describes what a task runs as it would be typed: the program and its arguments.

import { make } from "../dom.js";
import { programText, viewLink } from "../ui/links.js";

const kMostCharacters = 120;
// The Python package gives these tags to its calls, whose arguments are only its own source code.
const kFunctionTag = "vcp.function";
export const kJobTag = "vcp.job";

/** @param {Api.TaskInfo} task */
export const functionOf = (task) => task.tags?.[kFunctionTag] ?? "";

/** @param {Api.TaskInfo} task */
export function jobLink(task) {
  const job = task.tags?.[kJobTag];
  return job && viewLink("tasks", { tag: `${kJobTag}=${job}` }, job);
}

/**
 * Quotes an argument as a shell would need it, so that its boundaries are visible.
 * @param {string} word
 */
const quoted = (word) =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

/** @param {Api.TaskInfo} task */
export const argumentsOf = ({ argv = [] }) => argv.map(quoted).join(" ");

/**
 * Returns whether JSON.parse may have rounded a 64-bit integer.
 * @param {unknown} value
 */
export const isRounded = (value) => Number.isInteger(value) && !Number.isSafeInteger(value);

/** @param {Pick<Api.TaskInfo, "function" | "args">} task */
export function callOf({ function: name, args = [] }) {
  const shown = args.map((each) => (isRounded(each) ? `about ${each}` : (each ?? "private")));
  return name ? `${name}(${shown.join(", ")})` : "";
}

/** @param {string} text */
export const clipped = (text) =>
  text.length > kMostCharacters ? `${text.slice(0, kMostCharacters)}…` : text;

/**
 * Returns the program and its arguments, short enough for a list.
 * @param {Api.TaskInfo} task
 */
export function commandOf(task) {
  if (task.task_type === "zk_proof" && task.verification.circuit_id) return "a proof";
  if (functionOf(task)) return make("bdi", {}, functionOf(task));
  const rest = clipped([callOf(task), argumentsOf(task)].filter(Boolean).join(" "));
  return [make("bdi", {}, programText(task)), rest && [" ", make("bdi", {}, rest)]];
}
