// SPDX-License-Identifier: Apache-2.0
// Starts, follows and cancels the check of a set or a task, which the coordinator runs again.

import { find, post } from "../api.js";
import { make, makeButton, section, show } from "../dom.js";
import { ask } from "../ui/dialogs.js";
import { numberInput } from "../ui/forms.js";
import { checkReport, stateOfCheck } from "./check_report.js";

/** If this many rows are right, then with 95 % confidence fewer than 1 % of all rows are wrong. */
const kUsualSample = 300;
const kLargestSample = 100_000;

/** @param {string} target */
const askToCheckSet = (target) =>
  ask({
    title: "Check the results",
    text: "The coordinator runs completed rows again itself. If a result differs, its node is caught, and that node’s results become suspect. The check goes on if you leave this page.",
    fields: numberInput(
      "Rows to draw at random",
      "sample",
      { value: kUsualSample, max: kLargestSample, required: false },
      "Empty checks all rows.",
    ),
    verb: "Start the check",
    act: ({ sample }) => post(target, sample ? { sample: Number(sample) } : {}),
  });

/**
 * Creates the section that shows the latest check, and the button that starts one.
 * @param {string} work The path of the set or task.
 * @param {boolean} isSet
 * @param {Session} session
 */
export function checkSection(work, isSet, session) {
  const target = `${work}/check`;
  const button = isSet
    ? makeButton("Check the results", () => askToCheckSet(target))
    : makeButton("Check the result", () => post(target));
  const cancel = makeButton("Cancel the check", () => post(`${target}/cancel`));
  const controls = make("p", {}, cancel);
  const [told, report] = [make("p", { class: "unseen", role: "status" }), make("div")];
  const panel = make("div", { class: "panel check-report" }, report, controls);
  const element = section("Check", told, panel);
  element.hidden = true;
  /** @type {Api.Check | null} */
  let known = null;
  let hasChanged = false;

  /** @param {Api.Check | null} check */
  function draw(check) {
    element.hidden = !check;
    const isRunning = check?.status === "running";
    button.hidden = isRunning;
    controls.hidden = !(isRunning && session.maySubmit);
    if (!check) return;
    show(told, stateOfCheck(check).text, (text) => `Check: ${text}.`);
    show(report, check, checkReport);
  }

  return {
    element,
    button,
    /**
     * Returns what the view must follow too, because a check sends no events. One more refresh
     * follows the last change, so that the view shows the doubt that the check has caused.
     */
    follows: () => (hasChanged || known?.status === "running" ? ["tick"] : []),
    /** Returns whether the check has changed. */
    async refresh() {
      /** @type {Api.Check | null} */
      const check = await find(target);
      hasChanged = JSON.stringify(check) !== JSON.stringify(known);
      known = check;
      draw(check);
      return hasChanged;
    },
  };
}
