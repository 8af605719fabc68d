// SPDX-License-Identifier: Apache-2.0
// Lists, saves and shares the files of a task.

import { download, kAddress, path, post, served } from "../api.js";
import { ago, bytes, count, make, makeButton, makeTable, note, saveBlob, unseen } from "../dom.js";
import { hashedBlob } from "../hashes.js";
import { keepsFiles, kMostHashedBytes, pathOfFile } from "../receipts/expectation.js";
import { ask, copyable } from "../ui/dialogs.js";
import { kLifetimes, select } from "../ui/forms.js";
import { actionColumn } from "../ui/lists.js";

export const kMostFiles = 200;
const kLongestLinkSeconds = 604_800;

/** @param {Api.TaskInfo} task */
export const writtenFiles = (task) => (keepsFiles(task) && task.result?.files) || [];

/**
 * Returns a file's content if it matches the listing that the receipt is compared with.
 * @type {(task: Api.TaskInfo, file: Api.TaskFile, options: {isInput?: boolean, signal?: AbortSignal}) => Promise<Blob>}
 */
export async function readFile(task, file, { isInput, signal }) {
  const blob = await download(pathOfFile(task, file), { given: isInput ? "true" : null }, signal);
  const canHash = blob.size <= kMostHashedBytes;
  if (blob.size !== file.size || (canHash && (await hashedBlob(blob)).sha256 !== file.sha256)) {
    throw new Error(`${file.path} differs from the file that the task lists, and was not saved.`);
  }
  return blob;
}

/** @type {(task: Api.TaskInfo, terms: object) => Promise<Api.DownloadLink>} */
const makeLink = (task, terms) => post(path("tasks", task.task_id, "links"), terms);

/** @type {(task: Api.TaskInfo, file: Api.TaskFile, isInput: boolean) => Promise<void>} */
async function saveFile(task, file, isInput) {
  if (isInput || file.size <= kMostHashedBytes) {
    saveBlob(await readFile(task, file, { isInput }), file.path.replace(/.*\//s, ""));
  } else {
    // With a link, the browser writes the file straight to the disk.
    const link = await makeLink(task, { file: file.path });
    make("a", { href: served(link.path), download: true }).click();
  }
}

/**
 * Creates a button that makes an expiring link to a file, or to the output.
 * @type {(task: Api.TaskInfo, file?: string) => HTMLElement}
 */
export function shareButton(task, file) {
  const lifetimes = Object.entries(kLifetimes).filter(
    ([seconds]) => Number(seconds) <= kLongestLinkSeconds,
  );
  return makeButton(["Share", unseen(` ${file ?? "the output"}`)], () =>
    ask({
      title: `Share ${file ?? "the output"}`,
      text: "Anyone with the link can download it. The link ends early if the task is deleted or your token ends. If you signed in with a link, signing out ends your token.",
      fields: select("Valid for", "seconds", Object.fromEntries(lifetimes)),
      verb: "Make a link",
      async act({ seconds }) {
        const link = await makeLink(task, { file, valid_for_sec: Number(seconds) });
        return [
          copyable("Link", kAddress + link.path),
          note("It expires ", ago(link.expires_at), "."),
        ];
      },
    }),
  );
}

/** @type {(task: Api.TaskInfo, files: Api.TaskFile[], isInput: boolean) => Content} */
export function fileTable(task, files, isInput) {
  /** @type {Column<Api.TaskFile>[]} */
  const columns = [
    { name: isInput ? "Input file" : "File", kind: "wraps", cell: (file) => file.path },
    { name: "Size", cell: (file) => bytes(file.size) },
    actionColumn((file) => [
      makeButton(["Save", unseen(` ${file.path}`)], () => saveFile(task, file, isInput)),
      !isInput && shareButton(task, file.path),
    ]),
  ];
  const table = makeTable(isInput ? "Input files" : "Files", columns, (file) => file.path);
  table.show(files.slice(0, kMostFiles), "");
  return [
    table.element,
    files.length > kMostFiles && note(`These are the first ${count(kMostFiles)}.`),
  ];
}
