// SPDX-License-Identifier: Apache-2.0
// Submits a task and opens it.

import { postText } from "../api.js";
import { uploadModule } from "../programs/catalog.js";
import { rememberRequest } from "../receipts/expectation.js";
import { goTo } from "../ui/links.js";
import { sendContents } from "./attachments.js";

/** Counts the primes below a limit by trial division. */
const kExample = `(module
  (func $is_prime (param $n i32) (result i32) (local $divisor i32)
    (local.set $divisor (i32.const 1))
    (loop $next
      (local.set $divisor (i32.add (local.get $divisor) (i32.const 1)))
      (if (i32.gt_u (i32.mul (local.get $divisor) (local.get $divisor)) (local.get $n))
        (then (return (i32.const 1))))
      (br_if $next (i32.rem_u (local.get $n) (local.get $divisor))))
    (i32.const 0))
  (func (export "primes_below") (param $n i32) (result i32) (local $count i32)
    (loop $next
      (if (i32.gt_s (local.get $n) (i32.const 2)) (then
        (local.set $n (i32.sub (local.get $n) (i32.const 1)))
        (local.set $count (i32.add (local.get $count) (call $is_prime (local.get $n))))
        (br $next))))
    (local.get $count)))`;

/**
 * @param {Submission} submission
 * @param {Blob} input
 * @param {import("./attachments.js").Files} files
 * @param {import("../ui/dialogs.js").Progress} progress
 */
export async function run(submission, input, files, progress) {
  const { args, ...members } = submission;
  const contents = await sendContents(input, files, progress);
  /** @type {Api.TaskInfo} */
  const task = await postText("tasks", { ...members, ...contents }, args ? { args } : {});
  // The task exists now. If this fails, its receipt's check reports the request as not compared.
  await rememberRequest(task.task_id, submission, input, files).catch(console.warn);
  if (!progress.signal.aborted) goTo("tasks", task.task_id);
}

export async function runExample() {
  const { module_id } = await uploadModule(new File([kExample], "primes.wat"), {
    name: "example-primes",
  });
  const call = { module_id, function: "primes_below", args: "[100000]" };
  const submission = {
    ...call,
    name: "Count the primes below 100,000",
    verification: { mode: "none" },
  };
  await run(submission, new Blob(), new Map(), { tell() {}, signal: new AbortController().signal });
}
