// SPDX-License-Identifier: Apache-2.0
// Shows a task's result: its output, files and log.

import { download, path } from "../api.js";
import { bytes, count, make, makeButton, note, saveBlob, section, textBlock } from "../dom.js";
import { decode, encode } from "../hashes.js";
import { follow } from "../live.js";
import { developmentWarning } from "../programs/circuits.js";
import { hasSelection, redraw } from "../ui/redraw.js";
import { fileTable, shareButton, writtenFiles } from "./files.js";
import { renderLog } from "./terminal.js";

const kMostText = 100_000;

/**
 * Returns the start of a log, followed by a line that says how much is missing after it.
 * @type {(start: string, omitted: number) => string}
 */
const withCutLine = (start, omitted) =>
  `${start}${start === "" || start.endsWith("\n") ? "" : "\n"}[... ${omitted} bytes omitted ...]\n`;

/** @param {Pick<Api.TaskResult, "log" | "log_cut">} run */
export function wholeLog({ log = "", log_cut: cut }) {
  if (!cut) return log;
  const parts = [encode(log).slice(0, cut.offset), encode(log).slice(cut.offset)];
  const [start, end] = parts.map((part) => new TextDecoder().decode(part));
  return withCutLine(start, cut.omitted_bytes) + end;
}

/** @param {Api.TaskResult} result */
function logSection(result) {
  const text = wholeLog(result);
  return section(
    "Log",
    textBlock("Log", renderLog(text)),
    result.log_truncated && !result.log_cut && note("The log was longer; this is its beginning."),
    makeButton("Save the log", () => saveBlob(new Blob([text]), "log.txt")),
  );
}

/**
 * Shows the newest lines of a task's saved work, once its log is too long to be streamed.
 * @param {Api.TaskCheckpoints} saved
 */
export function savedLogSection({ log = "", log_cut: cut }) {
  if (!cut) return null;
  const end = new TextDecoder().decode(encode(log).slice(cut.offset));
  return section("End of the saved log", textBlock("End of the saved log", renderLog(end)));
}

/** @param {Api.TaskInfo} task */
function filesSection(task) {
  const written = writtenFiles(task);
  const size = written.reduce((sum, file) => sum + file.size, 0);
  const saveAll = async () =>
    saveBlob(await download(path("tasks", task.task_id, "files.tar")), `${task.task_id}.tar`);
  return (
    written.length > 0 &&
    section(
      "Files",
      fileTable(task, written, false),
      make("p", {}, makeButton(`Save all, ${bytes(size)}`, saveAll)),
    )
  );
}

/** @type {(task: Api.TaskInfo, result: Api.TaskResult) => Content} */
function outputSection(task, { output: encoded = "", output_text: text }) {
  const size = (encoded.length / 4) * 3 - (encoded.slice(-2).match(/=/g)?.length ?? 0);
  if (size === 0)
    return task.status === "completed" && section("Output", note("It has no output."));
  const save = () => saveBlob(new Blob([decode(encoded)]), `${task.task_id}.output`);
  return section(
    "Output",
    text ? textBlock("Output", text.slice(0, kMostText)) : note(`${bytes(size)} of binary data.`),
    text && text.length > kMostText && note(`These are the first ${count(kMostText)} characters.`),
    make("div", { class: "actions" }, makeButton(`Save ${bytes(size)}`, save), shareButton(task)),
  );
}

/** @type {(id: string, task: Api.TaskInfo) => Content} */
function proofSection(id, task) {
  const save = async () => saveBlob(await download(path("proofs", id)), "proof.json");
  return section(
    "Proof",
    note("The coordinator accepted the result with a proof."),
    developmentWarning(task),
    makeButton("Save the proof", save),
  );
}

/** @type {(task: Api.TaskInfo, result: Api.TaskResult) => Content} */
export function resultSections(task, result) {
  const log = result.log && logSection(result);
  const results = [
    result.memory_refused &&
      note("The program was refused memory and went on, which may have changed its result."),
    outputSection(task, result),
    filesSection(task),
    task.proof_id && proofSection(task.proof_id, task),
  ];
  return task.failure ? [log, results] : [results, log];
}

/**
 * Streams the log of a task until it ends or `stop` is aborted. For a task that has ended without a
 * result, that is the log that was kept.
 * @param {string} id
 * @param {AbortController} stop
 */
export function growingLog(id, stop) {
  const screen = renderLog("");
  const log = textBlock("Log", screen);
  const element = section("Log", log);
  element.hidden = true;
  let text = "";
  /** @param {LiveEvent} event */
  const tell = ({ name, data }) => {
    if (name === "end") stop.abort();
    if (name !== "log") return;
    const atEnd = log.scrollTop + log.clientHeight >= log.scrollHeight - 4;
    const part = /** @type {{from: number, text: string, omitted_bytes?: number}} */ (data);
    if (part.from === 0) text = "";
    text = (part.omitted_bytes ? withCutLine(text, part.omitted_bytes) : text) + part.text;
    redraw(screen, () => renderLog(text, screen));
    element.hidden = text === "";
    // Following the end would pull the text away from a user who is selecting it.
    if (atEnd && !hasSelection(log)) log.scrollTop = log.scrollHeight;
  };
  follow(tell, stop.signal, path("tasks", id, "events"));
  return element;
}
