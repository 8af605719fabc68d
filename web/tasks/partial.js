// SPDX-License-Identifier: Apache-2.0
// Shows what an unfinished or failed task had written at its last verified checkpoint.

import { download, get, path } from "../api.js";
import {
  bytes,
  count,
  make,
  makeButton,
  makeTable,
  note,
  saveBlob,
  textBlock,
  unseen,
} from "../dom.js";
import { kCaught, warning } from "../trust/doubt.js";
import { inform } from "../ui/dialogs.js";
import { actionColumn } from "../ui/lists.js";
import { kMostFiles } from "./files.js";
import { hasEnded } from "./table.js";

const kMostShownBytes = 100_000;

/** @type {(id: string, partial: Api.PartialOutput) => Promise<Content>} */
async function outputOf(id, { output_size: size, state }) {
  if (size === 0) return note("It had no output yet.");
  const read = () => download(path("tasks", id, "partial", "output"), { state });
  const small = size <= kMostShownBytes ? await read() : null;
  const text = await small?.text();
  const save = async () => saveBlob(small ?? (await read()), `${id}.incomplete.output`);
  return [
    text && !text.includes("\ufffd") && !text.includes("\0") && textBlock("Output so far", text),
    make("p", {}, makeButton(`Save ${bytes(size)}`, save)),
  ];
}

/** @type {(id: string, partial: Api.PartialOutput) => Content} */
function filesOf(id, { files, files_omitted: omitted = 0, state }) {
  /** @param {string} name */
  async function save(name) {
    const parts = name.split("/");
    const content = await download(path("tasks", id, "partial", "files", ...parts), { state });
    saveBlob(content, `incomplete-${parts.at(-1)}`);
  }
  /** @type {Column<Api.PartialFile>[]} */
  const columns = [
    { name: "File", kind: "wraps", cell: (file) => file.path },
    { name: "Size", cell: (file) => bytes(file.size) },
    actionColumn((file) => makeButton(["Save", unseen(` ${file.path}`)], () => save(file.path))),
  ];
  const table = makeTable("Incomplete files", columns, (file) => file.path);
  const shown = files.slice(0, kMostFiles);
  table.show(shown, "");
  return [
    files.length > 0 && table.element,
    files.length + omitted > shown.length && note(`These are the first ${count(shown.length)}.`),
  ];
}

/** @param {string} id */
async function showPartial(id) {
  /** @type {Api.PartialOutput} */
  const partial = await get(path("tasks", id, "partial"));
  inform("Incomplete output", [
    warning(
      `This is what the program had written by checkpoint ${count(partial.checkpoints)}. It is not a result, and no receipt covers it.`,
    ),
    partial.suspect && warning(`It rests on ${kCaught}.`),
    await outputOf(id, partial),
    filesOf(id, partial),
  ]);
}

/** @param {Api.TaskInfo} task */
export function partialButton(task) {
  const saved = task.checkpoints;
  if (!saved || !(hasEnded(task) ? saved.resumable : saved.count > 0)) return null;
  return make(
    "p",
    {},
    makeButton("Show the incomplete output", () => showPartial(task.task_id)),
  );
}
