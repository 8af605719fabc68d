// SPDX-License-Identifier: Apache-2.0
// Shows how far a check has come, and what it has found.

import { ago, count, facts, make, note, plural, shortId, stackedLevel, state } from "../dom.js";
import { itemLink, stageLink, withCommas } from "../ui/links.js";

/** More findings are folded, so that they do not push the rest of the page out of sight. */
const kMostUnfolded = 3;
/** The verdicts of checks and the outcomes of their tasks, each with the state that colours it. */
const kStates = {
  running: { colour: "running", text: "running" },
  right: { colour: "accepted", text: "no difference" },
  wrong: { colour: "disputed", text: "wrong" },
  unfinished: { colour: "inconclusive", text: "unfinished" },
  not_compared: { colour: "inconclusive", text: "not compared" },
};

/** @param {Api.Check} check */
export const stateOfCheck = (check) => kStates[check.verdict ?? "running"];

/** @param {{colour: string, text: string}} shown */
const mark = ({ colour, text }) => state(colour, text);

/** @param {Api.CheckFinding["outcome"] | "right"} outcome */
export const outcomeMark = (outcome) => mark(kStates[outcome]);

/** @param {Api.Check} check */
const progress = ({ drawn, right, wrong, not_compared: notCompared }) =>
  stackedLevel({ good: right, bad: wrong, soft: notCompared }, drawn, [
    `${count(right + wrong + notCompared)} of ${count(drawn)}`,
    wrong > 0 && `, ${count(wrong)} wrong`,
    notCompared > 0 && `, ${count(notCompared)} not compared`,
  ]);

/** @param {Api.CheckFinding} finding */
const describeFinding = ({ task_id: id, index, outcome, nodes, detail }) =>
  make(
    "li",
    {},
    [outcomeMark(outcome), ": "],
    itemLink("tasks", id, index == null ? shortId(id) : `#${index}`),
    nodes.length > 0 && [", from ", withCommas(nodes.map((node) => itemLink("nodes", node)))],
    make("div", { class: "soft sentence" }, detail),
  );

/** @param {Api.Check} check */
function listFindings({ findings, wrong, known_wrong: knownWrong, not_compared: notCompared }) {
  const all = wrong + knownWrong + notCompared;
  const title = plural(findings.length, "finding");
  return make(
    "details",
    { open: findings.length <= kMostUnfolded },
    make("summary", {}, findings.length < all ? `${title} of ${count(all)}` : title),
    make("ul", {}, findings.map(describeFinding)),
  );
}

/** @param {Api.Check} check */
export function checkReport(check) {
  const { status, sources, ended_at: ended, node_id: node } = check;
  return [
    make("p", {}, check.summary),
    facts([
      ["Verdict", [mark(stateOfCheck(check)), status === "cancelled" && ", cancelled"]],
      ["Run again", check.is_set && check.drawn > 0 && progress(check)],
      ["Only rows of", node && itemLink("nodes", node)],
      ["Files taken from", withCommas(sources.map(stageLink))],
      ["Began", ago(check.created_at)],
      ["Ended", ended && ago(ended)],
    ]),
    check.is_yielding && note("The check waits for tasks that need their own verification."),
    check.findings.length > 0 && listFindings(check),
  ];
}
