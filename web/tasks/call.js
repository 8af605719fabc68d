// SPDX-License-Identifier: Apache-2.0
// Describes what a task runs as it would be typed: the program and its arguments.

import { make } from "../dom.js";
import { programText } from "../ui/links.js";

const kMostCharacters = 120;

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
  const rest = clipped([callOf(task), argumentsOf(task)].filter(Boolean).join(" "));
  return [make("bdi", {}, programText(task)), rest && [" ", make("bdi", {}, rest)]];
}
