// SPDX-License-Identifier: Apache-2.0
// Shows the results that were checked. The folder on the disk may hold others, which a browser hides.
import { bytes, count, make, makeButton, note, saveBlob } from "../dom.js";
import { spelled } from "./report.js";

const kResultsAtOnce = 50;
const kShownBytes = 16 << 10;

/** @param {Map<string, File>} results */
export function resultsSection(results) {
  const order = new Intl.Collator("en", { numeric: true });
  const waiting = [...results].sort(([a], [b]) => order.compare(a, b));
  const list = make("div");
  const showMore = () => {
    list.append(...waiting.splice(0, kResultsAtOnce).map(([path, file]) => fold(path, file)));
    more.hidden = waiting.length === 0;
    more.textContent = `Show more of the other ${count(waiting.length)}`;
  };
  const more = makeButton("", showMore);
  showMore();
  const title = make("h3", {}, "The checked results");
  const none = results.size === 0 && note("The tasks have no output and wrote no files.");
  return make("section", { id: "results" }, title, none, list, more);
}

/** @type {(path: string, file: File) => HTMLElement} */
function fold(path, file) {
  const content = make("div");
  const save = () => saveBlob(new Blob([file]), file.name);
  const toggle = async () => {
    if (content.hasChildNodes()) return;
    content.replaceChildren(...(await preview(file)), makeButton("Save this file", save));
  };
  const summary = make("summary", {}, `${spelled(path)}, ${bytes(file.size)}`);
  return make("details", { toggle }, summary, content);
}

/** @param {File} file */
async function preview(file) {
  const isCut = file.size > kShownBytes;
  try {
    const start = await file.slice(0, kShownBytes).arrayBuffer();
    const text = new TextDecoder("utf-8", { fatal: true }).decode(start, { stream: isCut });
    const lines = text.split(/\r?\n/).map((line) => line.split("\t").map(spelled).join("\t"));
    const shown = make("pre", { tabindex: "0" }, lines.join("\n"));
    return isCut ? [shown, note(`These are the first ${bytes(kShownBytes)}.`)] : [shown];
  } catch (error) {
    const isBinary = error instanceof TypeError;
    return [note(isBinary ? "This file is not text." : "The file has changed; check it again.")];
  }
}
