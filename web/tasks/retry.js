// SPDX-License-Identifier: Apache-2.0
// Asks how a retry should differ from the work that has ended, and says what starts over.

import { make, makeButton, plural } from "../dom.js";
import { ask } from "../ui/dialogs.js";
import { checkbox, numberInput, row } from "../ui/forms.js";

const kMiB = 2 ** 20;

/** @type {(label: string, name: string, hint?: string) => HTMLElement} */
const limit = (label, name, hint) =>
  numberInput(label, name, { required: false, max: Number.MAX_SAFE_INTEGER }, hint);

/** @param {import("../ui/forms.js").Values} values */
function optionsOf(values) {
  /** @type {(name: string, unit?: number) => number | undefined} */
  const given = (name, unit = 1) => (values[name] ? Number(values[name]) * unit : undefined);
  return {
    resume: "resume" in values,
    requirements: { max_execution_time_sec: given("seconds") },
    limits: {
      gas: given("gas"),
      output_bytes: given("output"),
      files_bytes: given("files", kMiB),
      memory_mb: given("memory"),
      scratch_bytes: given("scratch", kMiB),
    },
    checkpoint_gas: given("checkpoint_gas"),
  };
}

/**
 * Returns a paragraph for each reason why tasks start over, and one if any keep old files.
 * @param {Api.RetryReport} [report]
 */
export function retryNotes(report) {
  const notes = (report?.started_over ?? []).map(
    ({ tasks, detail }) => `${plural(tasks, "task")} started over, because ${detail}.`,
  );
  if (report?.with_old_files) {
    notes.push(
      `${plural(report.with_old_files, "task")} kept the old files of a task that did not complete, even if that task has been retried. To read new files, submit the run anew.`,
    );
  }
  return notes.map((text) => make("p", { class: "warning" }, text));
}

/**
 * Creates a button that asks for the options of a retry. The dialog then shows what `send` returns.
 * @type {(mayResume: boolean, send: (options: object) => Promise<unknown>) => HTMLElement}
 */
export function retryOptionsButton(mayResume, send) {
  const title = mayResume ? "Resume or raise limits" : "Raise limits";
  const restarts = mayResume ? "A change means starting over." : undefined;
  return makeButton(title, () =>
    ask({
      title,
      text: "Empty fields keep their values. Limits apply to the whole run.",
      fields: [
        mayResume && checkbox("Resume from the last checkpoint", "resume", { checked: true }),
        row(limit("Time limit in seconds", "seconds"), limit("Gas limit", "gas")),
        row(limit("Output in bytes", "output"), limit("Files under /out in MiB", "files")),
        row(
          limit("Memory in MiB", "memory", restarts),
          limit("Scratch space in MiB", "scratch", restarts),
        ),
        limit("Gas between checkpoints", "checkpoint_gas"),
      ],
      verb: "Retry",
      act: (values) => send(optionsOf(values)),
    }),
  );
}
