// SPDX-License-Identifier: Apache-2.0
// Puts the findings of a check into words for someone who does not know this project.
import { count, plural } from "../dom.js";
import { kLevelWords } from "../receipts/method.js";

/** @typedef {import("./findings.js").Findings} Findings */

const kMaxLineLength = 2000;

const kAuthorsWord = [
  "That no task was left out. The author chose what to export.",
  "The names and labels of the rows, and what README.md, index.csv and ro-crate-metadata.json say.",
  "The source from which each program was built, and that it computes what the author says. A program can simply contain its result.",
  "The choice of the arguments, the environment and the seed of the random numbers.",
];
const kAuthorsWordWithoutLog = "The owners, nodes, times and verification that the receipts state.";

/** @type {(findings: Findings, question: Question) => FolderReport} */
export function reportOf(findings, question) {
  const { counts } = findings;
  const verdicts = findings.hash ? [hashVerdict(findings, question)] : [];
  const lists = [
    { title: "Differences", lines: printable(findings.differences) },
    { title: "Not checked", lines: printable(findings.gaps) },
    { title: "In doubt", lines: doubtLines(findings) },
  ];
  if (counts.tasks > 0) {
    verdicts.unshift(replayVerdict(findings, question), logVerdict(findings, question));
    const unlogged = counts.logged < counts.tasks ? [kAuthorsWordWithoutLog] : [];
    lists.push(
      { title: "What remains the author’s word", lines: [...kAuthorsWord, ...unlogged] },
      { title: "Notes", lines: printable(findings.notes) },
      { title: "Inputs", lines: inputLines(findings) },
    );
  }
  const outcome = outcomeOf(findings, question);
  return { outcome, verdicts, lists: lists.filter(({ lines }) => lines.length > 0) };
}

/** @param {FolderReport} report */
export function reportAsText({ outcome, verdicts, lists }) {
  return [
    ...[outcome, ...verdicts].map(({ title, text }) => `${title}\n${text}\n`),
    ...lists.map(({ title, lines }) => `${title}\n- ${lines.join("\n- ")}\n`),
  ].join("\n");
}

/**
 * The three states correspond to the exit codes of `vcp`.
 * @type {(findings: Findings, question: Question) => Verdict}
 */
function outcomeOf({ differences, gaps, counts }, { replays, cited, policy }) {
  if (differences.size > 0) {
    const text = `It has ${plural(differences.size, "difference")}, listed below.`;
    return { state: "fails", title: "The folder fails the check", text };
  }
  const title = "The check is incomplete";
  if (gaps.size > 0) {
    const text = "No difference was found, but what is listed under “Not checked” is unconfirmed.";
    return { state: "open", title, text };
  }
  if (!replays && !cited && policy.keys.length === 0) {
    const text =
      "The folder agrees with itself, but anyone can make such a folder. " +
      "Replay it, or enter the cited hash or the key.";
    return { state: "open", title, text };
  }
  const scope = counts.notDrawn > 0 ? " in the sample" : " in the results below";
  return {
    state: "holds",
    title: `No difference was found${replays ? scope : ", but nothing was replayed"}`,
    text: "Each task has a receipt, which is the record of its run. The programs, inputs and results that the browser handed over match these receipts. A browser hides links and some unusual names, so the folder may hold other files, which were not checked. Read the results on this page, or save them from here.",
  };
}

/** @type {(findings: Findings, question: Question) => Verdict} */
function replayVerdict({ counts: { tasks, equal, different, notDrawn } }, { replays }) {
  const title = `Replayed with an equal result: ${count(equal)} of ${plural(tasks, "task")}`;
  if (!replays) return { state: "open", title, text: "You asked for no replay." };
  if (equal === tasks) {
    const text = "On this computer, the programs gave the results that their receipts state.";
    return { state: "holds", title, text };
  }
  const others = {
    "With a different result": different,
    "Outside the sample": notDrawn,
    "Could not be replayed": tasks - equal - different - notDrawn,
  };
  const text = Object.entries(others)
    .filter(([, number]) => number > 0)
    .map(([kind, number]) => `${kind}: ${count(number)}.`)
    .join(" ");
  return { state: different > 0 ? "fails" : "open", title, text };
}

/** @type {(findings: Findings, question: Question) => Verdict} */
function logVerdict({ counts: { tasks, logged }, weakest, differences }, { policy }) {
  if (policy.keys.length === 0) {
    const text = "You entered no key, so nothing shows who ran these tasks, or when.";
    return { state: "open", title: "Logged under your key: not checked", text };
  }
  const title = `Logged under your key: ${count(logged)} of ${plural(tasks, "task")}`;
  if (logged < tasks) {
    const text = "The receipts that are not confirmed are listed below.";
    return { state: differences.size > 0 ? "fails" : "open", title, text };
  }
  const witnesses = policy.required > 0 ? `, cosigned by ${policy.required} of your witnesses` : "";
  const text =
    `The receipts are in the log that this key signs${witnesses}. The weakest link in the ` +
    `service’s own verification: ${kLevelWords[weakest.level]}` +
    `${weakest.task && `, at ${weakest.task}`}.`;
  return { state: "holds", title, text };
}

/** @type {(findings: Findings, question: Question) => Verdict} */
function hashVerdict({ hash, differences }, { cited }) {
  const text = `The folder’s manifest has the hash ${hash}`;
  if (!cited) return { state: "open", title: "Cited hash: not compared", text };
  if (cited === hash && differences.size > 0) {
    return { state: "open", title: "Cited hash: equal for the manifest alone", text };
  }
  if (cited === hash) return { state: "holds", title: "Cited hash: equal", text };
  return { state: "fails", title: "Cited hash: different", text };
}

/** @param {Findings} findings */
function doubtLines({ inDoubt }) {
  if (inDoubt === 0) return [];
  const marked = `The folder itself marks ${plural(inDoubt, "row")} of index.csv as in doubt.`;
  return [`${marked} That is the author’s word, and changes no verdict.`];
}

/** @param {Findings} findings */
function inputLines({ authorsInputs, counts: { matchedInputs } }) {
  const lines = printable(
    Array.from(authorsInputs, ([input, writer]) => {
      const equal = `, equal to a result of the earlier ${writer}; equal bytes are all that this shows`;
      return `From the author: ${input}${writer && equal}`;
    }),
  );
  const matched = `From earlier tasks in the folder, by their receipts: ${plural(matchedInputs, "file")}`;
  return matchedInputs > 0 ? [matched, ...lines] : lines;
}

/** @param {Iterable<string>} lines */
function printable(lines) {
  const shown = Array.from(lines, (line) => spelled(line.slice(0, kMaxLineLength)));
  return shown.sort(new Intl.Collator("en", { numeric: true }).compare);
}

/**
 * Spells out the characters with which a stranger's text could add a line or reorder one.
 * @param {string} text
 */
export function spelled(text) {
  /** @param {string} character */
  const spell = (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`;
  return text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, spell);
}
