// SPDX-License-Identifier: Apache-2.0
// Converts the page's knowledge of a task to the form that its receipt is compared with.

import { path, request } from "../api.js";
import { decode, encode, hashed, hashedBlob } from "../hashes.js";
import { kNoLimitsGiven } from "./limits.js";

/** Larger contents take too long to hash, and are not compared. */
export const kMostHashedBytes = 256 << 20;

/** @param {string} id */
const storageKey = (id) => `vcp.asked.${id}`;

/** @type {(task: Api.TaskInfo, file: Api.TaskFile) => string} */
export const pathOfFile = (task, file) =>
  path("tasks", task.task_id, "files", ...file.path.split("/"));

/**
 * Returns whether the server still has the files that a task wrote.
 * @param {Api.TaskInfo} task
 */
export const keepsFiles = (task) => !task.next_segment || task.keep_state === true;

/**
 * Stores the user's request in this tab, so that a receipt can be compared with it.
 * @param {string} id
 * @param {Submission} submission
 * @param {Blob} input
 * @param {Map<string, Blob>} files
 */
export async function rememberRequest(id, submission, input, files) {
  if (!window.isSecureContext) return;
  const { module_id, args = "", argv = [], env = {}, limits, verification } = submission;
  const size = [...files.values()].reduce((sum, file) => sum + file.size, 0);
  const listFiles = () =>
    Promise.all([...files].map(async ([path, file]) => ({ path, ...(await hashedBlob(file)) })));
  const asked = {
    ...{ module_id, args, argv, env, verification },
    limits: { ...kNoLimitsGiven, ...limits },
    function: submission.function ?? null,
    input: input.size <= kMostHashedBytes ? await hashedBlob(input) : undefined,
    files: size <= kMostHashedBytes ? await listFiles() : undefined,
    seed: null,
    size: 1,
    reuse: false,
    segments: false,
    checkpoints: submission.checkpoints === true,
    checkpoint_gas: submission.checkpoint_gas ?? null,
    success_codes: submission.success_codes,
    running_clock: submission.running_clock === true,
  };
  sessionStorage.setItem(storageKey(id), JSON.stringify(asked));
}

/**
 * @param {string} id The task that the user opened, regardless of the server's response.
 * @param {Api.TaskInfo} task As it is shown.
 * @param {Api.Receipt} evidence
 * @returns {Promise<Check.Known>}
 */
export async function expectationOf(id, task, evidence) {
  return {
    asked: { ...JSON.parse(sessionStorage.getItem(storageKey(id)) ?? "{}"), task_id: id },
    reported: reportedRequest(task, evidence.receipt?.args),
    received: await shownResult(task),
  };
}

/**
 * @param {Api.TaskInfo} task
 * @param {unknown} receiptArgs
 */
function reportedRequest(task, receiptArgs) {
  const { task_id, task_type, owner, module_id, verification, seed } = task;
  return {
    ...{ task_id, task_type, owner, module_id, verification },
    ...(seed != null && { seed }),
    ...(task.success_codes && { success_codes: task.success_codes }),
    ...(task.running_clock && { running_clock: true }),
    function: task.function ?? null,
    args: spelledLike(receiptArgs, JSON.stringify(task.args ?? [])),
    argv: task.argv ?? [],
    env: task.env ?? {},
  };
}

/**
 * Returns `model` if it parses to the same value as `text`, and otherwise `text`. The task's
 * arguments have been through JSON.parse, which rounds large integers and respells numbers.
 * @param {unknown} model
 * @param {string} text
 */
function spelledLike(model, text) {
  try {
    return JSON.stringify(JSON.parse(String(model))) === text ? model : text;
  } catch {
    return text;
  }
}

/** @param {Api.TaskInfo} task */
async function shownResult(task) {
  const { result, receipt_id, answers } = task;
  if (!result) return { receipt_id, answers };
  const { output = "", output_text: text, files = [], exit_code, gas_used } = result;
  const size = files.reduce((sum, file) => sum + file.size, 0);
  const canRead = files.length === 0 || (keepsFiles(task) && size <= kMostHashedBytes);
  return {
    ...{ receipt_id, answers, exit_code, gas_used },
    output: await hashed(decode(output)),
    ...(text != null && { output_text: await hashed(encode(text)) }),
    output_files: files,
    ...(canRead && { file_contents: await readFiles(task, files) }),
    ...(files.length > 0 && { archive: true }),
    ...(result.log && { log: true }),
  };
}

/** @type {(task: Api.TaskInfo, files: Api.TaskFile[]) => Promise<Api.TaskFile[]>} */
async function readFiles(task, files) {
  const contents = [];
  for (const file of files) {
    // An unavailable file is skipped, and the check reports it as not compared.
    const answer = await request("GET", pathOfFile(task, file)).catch(() => null);
    if (answer) contents.push({ path: file.path, ...(await hashedBlob(await answer.blob())) });
  }
  return contents;
}
