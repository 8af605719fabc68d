// SPDX-License-Identifier: Apache-2.0
// The files that a task is given: chosen or dropped, listed, and sent.

import { request } from "../api.js";
import { bytes, count, labelled, make, makeButton, note, plural, show, unseen } from "../dom.js";
import { base64Of } from "../ui/forms.js";

const kMostFiles = 10_000;
const kListed = 20;
/** Small files travel in the submission, up to this total, and so leave no blobs behind. */
const kInlineBytes = 256 << 10;

/** @typedef {Map<string, File>} Files By path. */

/** @type {(entry: FileSystemEntry, files: Files) => Promise<void>} */
async function walk(entry, files) {
  if (files.size >= kMostFiles) throw new Error(`A task takes at most ${count(kMostFiles)} files.`);
  if (entry.isFile) {
    const file = /** @type {FileSystemFileEntry} */ (entry);
    files.set(entry.fullPath.slice(1), await new Promise((...ends) => file.file(...ends)));
    return;
  }
  const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
  for (;;) {
    /** @type {FileSystemEntry[]} */
    const children = await new Promise((...ends) => reader.readEntries(...ends));
    if (children.length === 0) return;
    for (const child of children) await walk(child, files);
  }
}

/**
 * Returns the dropped files, including those in dropped folders.
 * @param {DataTransfer} transfer
 */
async function droppedFiles(transfer) {
  // The items are readable only during the event.
  const items = [...transfer.items].map((item) => ({
    entry: item.webkitGetAsEntry(),
    file: item.getAsFile(),
  }));
  /** @type {Files} */
  const files = new Map();
  for (const { entry, file } of items) {
    if (entry?.isDirectory) await walk(entry, files);
    else if (file) files.set(file.name, file);
  }
  return files;
}

/**
 * Creates the list of files. Until `signal` is aborted, files can be dropped anywhere on the page.
 * @param {(files: Files) => Promise<void>} changed May take files out of the list.
 * @param {AbortSignal} signal
 */
export function makeAttachments(changed, signal) {
  /** @type {Files} */
  const files = new Map();
  const list = make("div");
  /** @param {Iterable<[string, File]>} added */
  const update = async (added = []) => {
    for (const [path, file] of added) files.set(path, file);
    await changed(files).finally(draw);
  };
  /** @param {string[]} paths */
  const drop = (paths) => {
    for (const path of paths) files.delete(path);
    return update();
  };
  function draw() {
    const listed = [...files].slice(0, kListed).map(([path, { size }]) => ({ path, size }));
    show(list, [listed, files.size], () => [
      make(
        "ul",
        {},
        listed.map(({ path, size }) =>
          make(
            "li",
            {},
            `${path}, ${bytes(size)}`,
            makeButton(["Remove", unseen(` ${path}`)], () => drop([path])),
          ),
        ),
      ),
      files.size > kListed &&
        note(
          `And ${plural(files.size - kListed, "more file")}. `,
          makeButton("Remove all", () => drop([...files.keys()])),
        ),
    ]);
  }
  const chooser = make("input", { type: "file", multiple: true });
  chooser.addEventListener("change", () => {
    update(new Map([...(chooser.files ?? [])].map((file) => [file.name, file])));
    chooser.value = "";
  });
  const hint =
    "Or drop them on the page: a WebAssembly program or a script, and the files and folders that it reads. What it writes to /out comes back.";
  const element = make("div", { class: "dropzone" }, labelled("Files", chooser, hint), list);
  /** @param {DragEvent} event */
  const drag = async (event) => {
    if (!event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    element.classList.toggle("over", event.type === "dragover");
    if (event.type === "drop") await update(await droppedFiles(event.dataTransfer));
  };
  for (const type of /** @type {const} */ (["dragover", "dragleave", "drop"])) {
    document.addEventListener(type, drag, { signal });
  }
  return { element, files };
}

/** @type {(body: Blob, signal: AbortSignal) => Promise<string>} */
async function uploadBlob(body, signal) {
  const headers = { "Content-Type": "application/octet-stream" };
  return (await (await request("POST", "blobs", { body, headers, signal })).json()).blob_id;
}

/**
 * Uploads what is large, and returns the members of a submission for its input and files.
 * @type {(input: Blob, files: Files, progress: import("../ui/dialogs.js").Progress) => Promise<object>}
 */
export async function sendContents(input, files, { tell, signal }) {
  const entries = [];
  let room = kInlineBytes;
  for (const [path, file] of files) {
    tell(`Sending ${path} (${entries.length + 1} of ${files.size})…`);
    const fits = file.size <= room;
    if (fits) room -= file.size;
    entries.push(
      fits
        ? { path, base64: await base64Of(file) }
        : { path, blob_id: await uploadBlob(file, signal) },
    );
  }
  const members = entries.length > 0 ? { files: entries } : {};
  if (input.size > room) return { ...members, input_blob: await uploadBlob(input, signal) };
  return input.size > 0 ? { ...members, input: await base64Of(input) } : members;
}
