// SPDX-License-Identifier: Apache-2.0
// Chooses the tasks of a folder to replay, and spreads them over the processor's cores.
import { MEMORY_BYTES } from "../tab/sandbox.js";
import { inLanes } from "./lanes.js";
import { inputBytesOf, notReplayed, Rerun } from "./rerun.js";
import { openSandbox } from "./sandbox.js";

/** The page, the worker and the sandbox's core each hold the files of a running task. */
const kCopiesOfFiles = 3;

const kAfterUnconfirmed = "the segment before it was not confirmed";

/**
 * Replays `sample` tasks, and records the findings. A run in segments is drawn as one task.
 * @type {(checking: Checking, tasks: ExportedTask[], sample: number) => Promise<void>}
 */
export async function replayFolder(checking, tasks, sample) {
  const { findings, onProgress } = checking;
  const possible = possibleRuns(findings, tasks);
  const runs = draw(possible, sample);
  const drawn = runs.flat();
  findings.counts.notDrawn = possible.flat().length - drawn.length;
  if (drawn.length === 0) return;

  let done = 0;
  const advance = () => onProgress("Replaying the tasks…", done++, drawn.length);
  advance();
  const sandbox = await findings.attempt("all tasks", () =>
    openSandbox().catch((error) => Promise.reject(notReplayed(error.message))),
  );
  if (!sandbox) return;
  const earlierDifferences = findings.differences.size;
  try {
    await inLanes(runs, countLanes(drawn), (run) => replayRun(checking, sandbox, run, advance));
  } finally {
    sandbox.close();
  }
  findings.counts.different = findings.differences.size - earlierDifferences;
}

/**
 * Returns the runs up to their first obstacle. All other tasks are gaps, so that no sample hides
 * them.
 * @type {(findings: Checking["findings"], tasks: ExportedTask[]) => ExportedTask[][]}
 */
function possibleRuns(findings, tasks) {
  const runs = [];
  for (const first of tasks.filter((task) => !task.entry.continues && !task.obstacle)) {
    const run = [first];
    for (let task = first.next; task && !task.obstacle; task = task.next) run.push(task);
    runs.push(run);
  }
  const possible = new Set(runs.flat());
  for (const { label, obstacle } of tasks.filter((task) => !possible.has(task))) {
    findings.gaps.add(`${label}: ${notReplayed(obstacle || kAfterUnconfirmed).message}`);
  }
  return runs;
}

/** @type {(runs: ExportedTask[][], count: number) => ExportedTask[][]} */
function draw(runs, count) {
  if (count >= runs.length) return runs;
  return runs
    .map((run) => ({ run, lot: crypto.getRandomValues(new Uint32Array(1))[0] }))
    .sort((a, b) => a.lot - b.lot)
    .slice(0, count)
    .map(({ run }) => run);
}

/**
 * Returns how many of the tasks can run at the same time.
 * @param {ExportedTask[]} tasks
 */
function countLanes(tasks) {
  let largest = 0;
  for (const { receipt } of tasks) {
    const files = inputBytesOf(receipt) + (receipt.output_files?.size ?? 0);
    largest = Math.max(largest, receipt.limits.memory_mb * 2 ** 20 + kCopiesOfFiles * files);
  }
  return Math.max(1, Math.min(navigator.hardwareConcurrency, Math.floor(MEMORY_BYTES / largest)));
}

/**
 * @param {Checking} checking
 * @param {import("../tab/sandbox.js").Sandbox} sandbox
 * @param {ExportedTask[]} run
 * @param {() => void} advance
 */
async function replayRun(checking, sandbox, run, advance) {
  const { findings, signal } = checking;
  /** @type {Start | undefined} */
  let start = { files: run[0].given, computed: new Map() };
  for (const task of run) {
    start = await findings.attempt(task.label, async () => {
      if (signal.aborted) throw notReplayed("you stopped the replay");
      if (!start) throw notReplayed(kAfterUnconfirmed);
      return new Rerun(checking, sandbox, task, start).run();
    });
    if (start) ++findings.counts.equal;
    advance();
  }
}
