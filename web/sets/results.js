// SPDX-License-Identifier: Apache-2.0
// Saves the outputs and files of a set's tasks as one archive.

import { get, path } from "../api.js";
import { bytes, count, note, plural, saveBlob } from "../dom.js";
import { decode } from "../hashes.js";
import { readFile, writtenFiles } from "../tasks/files.js";
import { hasEnded } from "../tasks/table.js";
import { setWarnings, warning } from "../trust/doubt.js";
import { ask, copyable } from "../ui/dialogs.js";
import { readSummary } from "./summary.js";
import { makeTar } from "./tar.js";

// The browser holds the whole archive before it is saved.
const kMostEntries = 20_000;
const kMostBytes = 1 << 30;

const kNumber = /^[ \t]*[-+]?((\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?|inf|infinity|nan)[ \t]*$/i;

/** @typedef {{columns: unknown[], parameters: Map<string, string>, exitCode?: number}} IndexRow */

/**
 * Puts an apostrophe before text that a spreadsheet would run, as `vcp sets output` does.
 * @param {string} cell
 */
function escapeFormula(cell) {
  const isFormula = /^[\p{Cc} ]*[-+=@－＋＝＠\t\r]/u.test(cell);
  return isFormula && !kNumber.test(cell) ? `'${cell}` : cell;
}

/** @param {IndexRow[]} rows */
function indexOf(rows) {
  const names = [...new Set(rows.flatMap((row) => [...row.parameters.keys()]))];
  const lines = [
    ["index", "task_id", "status", "reason", ...names],
    ...rows.map((row) => [...row.columns, ...names.map((name) => row.parameters.get(name))]),
  ];
  if (rows.some((row) => row.exitCode !== undefined)) {
    lines[0].push("exit_code");
    for (const [at, row] of rows.entries()) lines[at + 1].push(row.exitCode);
  }
  /** @param {unknown} value */
  const quote = (value) => `"${escapeFormula(String(value ?? "")).replaceAll('"', '""')}"`;
  return new Blob(lines.map((line) => `${line.map(quote).join(",")}\r\n`));
}

/** @type {(entries: number, size: number) => void} */
function checkSize(entries, size) {
  if (entries <= kMostEntries && size <= kMostBytes) return;
  throw new Error(
    `A browser saves at most ${count(kMostEntries)} files and ${bytes(kMostBytes)}. Use the command above.`,
  );
}

/** @type {(set: Api.Set, progress: import("../ui/dialogs.js").Progress) => Promise<Blob>} */
async function collect(set, { tell, signal }) {
  const id = set.set_id;
  checkSize(set.submitted, 0);
  /** @type {Map<string, Blob>} */
  const files = new Map();
  /** @type {IndexRow[]} */
  const rows = [];
  let size = 0;
  let cursor = null;
  do {
    /** @type {Api.TaskList} */
    const page = await get(path("sets", id, "tasks"), { cursor, limit: 200 }, { signal });
    for (const task of page.items) {
      const { set_index: index, task_id, status, failure, parameters = {} } = task;
      const hasExited = status === "completed" || failure?.reason === "exit_code";
      rows.push({
        columns: [index, task_id, status, failure?.reason],
        parameters: new Map(Object.entries(parameters)),
        exitCode: hasExited && task.success_codes ? task.result?.exit_code : undefined,
      });
      if (!hasExited) continue;
      const output = new Blob([decode(task.result?.output ?? "")]);
      const written = writtenFiles(task);
      files.set(`${index}.stdout`, output);
      size += written.reduce((sum, file) => sum + file.size, output.size);
      checkSize(files.size + written.length, size);
      for (const file of written)
        files.set(`${index}/${file.path}`, await readFile(task, file, { signal }));
      tell(`Read ${count(rows.length)} of ${plural(set.submitted, "task")}.`);
    }
    cursor = page.next_cursor;
  } while (cursor);
  return makeTar(files.set("index.csv", indexOf(rows)));
}

/**
 * Returns the warnings for an archive that has just been collected. The set is read again, because
 * a node may have been caught, or a row repaired, in the meantime.
 * @param {Api.Set} before
 */
async function warningsSince({ set_id: id, results_changed: changed }) {
  /** @type {Api.Set} */
  const set = await get(path("sets", id));
  const warnings = setWarnings(hasEnded(set) ? set : ((await readSummary(id)) ?? {}));
  if (warnings.length > 0) warnings.push(note("Repair the set, and save its results again."));
  if (set.repairing || set.results_changed !== changed) {
    warnings.push(warning("A repair was under way, so the archive may have outdated results."));
  }
  return warnings;
}

/** @param {string} id */
export function saveResults(id) {
  ask({
    title: "Save the results",
    text: "The archive has the output and the files of each task that has them so far. Its index.csv lists all tasks with their states and parameters.",
    fields: [
      note("For a large set, use the command line:"),
      copyable("Command", `vcp sets output ${id} --out results`),
    ],
    verb: "Save the archive",
    async act(_, progress) {
      /** @type {Api.Set} */
      const set = await get(path("sets", id));
      const archive = await collect(set, progress);
      const warnings = await warningsSince(set);
      saveBlob(archive, `${id}.tar`);
      return warnings.length > 0 && [note("The archive was saved."), warnings];
    },
  });
}
