// SPDX-License-Identifier: Apache-2.0
// Shows a task's result: its output, files and log.

import { path, request } from "./api.js";
import { bytes, count, make, makeButton, makeTable, saveBlob, section } from "./dom.js";
import { hashedBlob, keepsFiles, kMostHashedBytes, pathOfFile } from "./expectation.js";
import { decode, encode } from "./hashes.js";
import { follow } from "./live.js";

const kMostText = 100_000;
const kMostFiles = 200;

/**
 * @param {string} content
 * @param {string} what
 */
function text(content, what) {
  const cut = content.length > kMostText;
  return [
    make("pre", { tabindex: "0", "aria-label": what }, cut ? content.slice(0, kMostText) : content),
    cut && make("p", { class: "soft" }, `These are the first ${count(kMostText)} characters.`),
  ];
}

/** @param {string} target */
const download = async (target) => (await request("GET", target)).blob();

/**
 * Saves a file if it matches the listing that the receipt is compared with.
 * @type {(task: Api.TaskInfo, file: Api.TaskFile) => Promise<void>}
 */
async function saveFile(task, file) {
  const blob = await download(pathOfFile(task, file));
  const canHash = window.isSecureContext && blob.size <= kMostHashedBytes;
  if (blob.size !== file.size || (canHash && (await hashedBlob(blob)).sha256 !== file.sha256)) {
    throw new Error(`${file.path} differs from the file that the task wrote, and was not saved.`);
  }
  saveBlob(blob, file.path.replace(/.*\//s, ""));
}

/**
 * Returns the start of a log, followed by a line that says how much is missing after it.
 * @type {(start: string, omitted: number) => string}
 */
const withCutLine = (start, omitted) =>
  `${start}${start === "" || start.endsWith("\n") ? "" : "\n"}[... ${omitted} bytes omitted ...]\n`;

/** @param {Api.TaskResult} result */
function logSection({ log = "", log_cut: cut, log_truncated: truncated }) {
  const parts = cut && [encode(log).slice(0, cut.offset), encode(log).slice(cut.offset)];
  const [start, end] = parts?.map((part) => new TextDecoder().decode(part)) ?? [];
  return section(
    "Log",
    text(cut ? withCutLine(start, cut.omitted_bytes) + end : log, "Log"),
    truncated && !cut && make("p", { class: "soft" }, "The log was longer; this is its beginning."),
  );
}

/**
 * @param {Api.TaskInfo} task
 * @param {Api.TaskFile[]} written
 */
function files(task, written) {
  /** @type {Column<Api.TaskFile>[]} */
  const columns = [
    { name: "File", cell: (file) => file.path },
    { name: "Size", aside: true, cell: (file) => bytes(file.size) },
    {
      name: "Save",
      cell: (file) => makeButton("Save", () => saveFile(task, file)),
    },
  ];
  const table = makeTable("Files", columns, (file) => file.path);
  const shown = written.slice(0, kMostFiles);
  const size = written.reduce((sum, file) => sum + file.size, 0);
  table.show(shown, "");
  return section(
    "Files",
    table.element,
    shown.length < written.length &&
      make("p", { class: "soft" }, `These are the first ${count(kMostFiles)}.`),
    makeButton(`Save all, ${bytes(size)}`, async () =>
      saveBlob(await download(path("tasks", task.task_id, "files.tar")), `${task.task_id}.tar`),
    ),
  );
}

/**
 * @param {Api.TaskInfo} task
 * @param {Api.TaskResult} result
 */
export function resultSections(task, result) {
  const { output: encoded = "", output_text: plain } = result;
  const written = result.files ?? [];
  const size = (encoded.length / 4) * 3 - (encoded.match(/=*$/)?.[0].length ?? 0);
  return [
    section(
      "Output",
      plain
        ? text(plain, "Output")
        : make(
            "p",
            { class: "soft" },
            size ? `${bytes(size)} of binary data.` : "It has no output.",
          ),
      size > 0 &&
        makeButton(`Save ${bytes(size)}`, () =>
          saveBlob(new Blob([decode(encoded)]), `${task.task_id}.output`),
        ),
    ),
    written.length > 0 && keepsFiles(task) && files(task, written),
    result.log && logSection(result),
  ];
}

/**
 * Streams the log of a running task until `stop` is aborted.
 * @param {string} id
 * @param {AbortController} stop
 */
export function growingLog(id, stop) {
  const log = make("pre", { tabindex: "0", "aria-label": "Log" });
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
    log.textContent = text;
    element.hidden = false;
    if (atEnd) log.scrollTop = log.scrollHeight;
  };
  follow(tell, stop.signal, path("tasks", id, "events"));
  return element;
}
