// SPDX-License-Identifier: Apache-2.0
// Renders a log as a terminal would: with colours, and with lines that a carriage return rewrites.
// Control sequences (ECMA-48) for anything else, such as links and titles, are dropped.

import { make } from "../dom.js";
import { rewrite, setText } from "../ui/redraw.js";

/** Black and white keep the page's own text colour, which is readable in both themes. */
const kColours = ["", "red", "green", "yellow", "blue", "magenta", "cyan", ""];

// biome-ignore lint/suspicious/noControlCharactersInRegex: It matches control sequences.
const kToken = /\x1b\[([0-?]{0,64})[ -/]?([@-~]|$)|\x1b\][^\x07\x1b\n]*\x07?|\x1b[ -/]?[0-~]|./gsu;

/** @typedef {{colour: string, weight: string}} Pen */
/** @typedef {{text: string, style: string}} Cell */

/** @type {(pen: Pen, parameters: string) => void} */
function changePen(pen, parameters) {
  const codes = parameters.split(";").map(Number);
  for (let i = 0; i < codes.length; ++i) {
    const code = codes[i];
    if (code === 0 || code === 39) pen.colour = "";
    if (code === 0 || code === 22) pen.weight = "";
    if (code === 1) pen.weight = "bold";
    if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) pen.colour = kColours[code % 10];
    if (code === 38 || code === 48) {
      const isIndexed = codes[i + 1] === 5;
      if (code === 38)
        pen.colour = isIndexed && codes[i + 2] < 16 ? kColours[codes[i + 2] % 8] : "";
      i += isIndexed ? 2 : 4;
    }
  }
}

/**
 * Returns the characters that remain on the screen.
 * @param {string} log
 */
function cellsOf(log) {
  /** @type {Cell[]} */
  const cells = [];
  const pen = { colour: "", weight: "" };
  let lineStart = 0;
  let cursor = 0;
  for (const [text, parameters, command] of log.matchAll(kToken)) {
    if (command === "m") changePen(pen, parameters);
    else if (command === "K") cells.length = cursor = parameters === "2" ? lineStart : cursor;
    else if (text === "\r" || (command === "G" && Number(parameters) <= 1)) cursor = lineStart;
    else if (text === "\b") cursor = Math.max(lineStart, cursor - 1);
    else if (text === "\n") cursor = lineStart = cells.push({ text, style: "" });
    else if (text >= " " || text === "\t")
      cells[cursor++] = { text, style: `${pen.colour} ${pen.weight}`.trim() };
  }
  return cells;
}

/** @param {string} log */
function runsOf(log) {
  /** @type {Cell[]} */
  const runs = [];
  for (const cell of cellsOf(log)) {
    const last = runs.at(-1);
    if (last?.style === cell.style) last.text += cell.text;
    else runs.push(cell);
  }
  return runs;
}

/**
 * Renders a log. Given an earlier rendering, it changes only what differs, so that the user can
 * select text while lines arrive.
 * @param {string} log
 */
export function renderLog(log, rendered = make("span", { class: "terminal" })) {
  let old = rendered.firstChild;
  for (const { text, style } of runsOf(log)) {
    if (old instanceof Text && !style) rewrite(old, text);
    else if (old instanceof Element && old.className === style) setText(old, text);
    else {
      const run = style ? make("span", { class: style }, text) : new Text(text);
      rendered.insertBefore(run, old);
      continue;
    }
    old = old.nextSibling;
  }
  while (old?.nextSibling) old.nextSibling.remove();
  old?.remove();
  return rendered;
}
