// SPDX-License-Identifier: Apache-2.0
// Warns of results that rest on a caught node, directly or through their input files.

import { count, make, plural, shortId, state } from "../dom.js";
import { itemLink, stageLink, withCommas } from "../ui/links.js";

/** @typedef {Pick<Api.Set, "suspect" | "suspect_inputs" | "suspect_sources">} Doubt */

export const kCaught = "the word of a node that was later caught with a wrong result";

/** @param {Content[]} content */
export const warning = (...content) => make("p", { class: "warning" }, content);

/** @param {Doubt | Api.TaskInfo} work */
export const isInDoubt = (work) => Boolean(work.suspect || work.suspect_inputs);

/**
 * Returns the marks that follow the state of a task or set.
 * @param {Work} work
 */
export function doubtMarks({ suspect, suspect_inputs: inputs }) {
  /** @type {(value: number | boolean | undefined, text: string) => Content} */
  const mark = (value, text) =>
    value ? [" ", state("suspect", value === true ? text : `${count(value)} ${text}`)] : null;
  return [mark(suspect, "suspect"), mark(inputs, "with suspect inputs")];
}

/** @param {Doubt | Api.TaskInfo} work */
const origin = ({ suspect_sources: sources = [] }) =>
  sources.length > 0 && [" The doubt begins at ", withCommas(sources.map(stageLink)), "."];

/** @param {Doubt} doubt */
export function setWarnings(doubt) {
  const { suspect = 0, suspect_inputs: inputs = 0 } = doubt;
  return [
    suspect > 0 &&
      warning(
        make("strong", {}, `${plural(suspect, "suspect result")}.`),
        ` ${suspect === 1 ? "It rests" : "They rest"} on ${kCaught}.`,
      ),
    inputs > 0 &&
      warning(
        make("strong", {}, `${plural(inputs, "result")} with suspect inputs.`),
        ` ${inputs === 1 ? "It was" : "They were"} computed from the files of a suspect task.`,
        origin(doubt),
      ),
  ].filter(Boolean);
}

/** @param {Api.TaskInfo} task */
export function taskWarnings(task) {
  const { repaired_as: repair, retry_id: retry, set_id: set } = task;
  /** @param {string} id */
  const link = (id) => itemLink("tasks", id, shortId(id));
  return [
    task.suspect &&
      warning(
        `This result rests on ${kCaught}.`,
        retry && !repair && [" It was run again as ", link(retry), "."],
      ),
    task.suspect_inputs &&
      warning("This result was computed from the files of a suspect task.", origin(task)),
    repair && warning("A repair has replaced this result. The new one is in ", link(repair), "."),
    isInDoubt(task) &&
      !repair &&
      set &&
      make("p", {}, "To repair it, open ", itemLink("sets", set, "its set"), "."),
  ];
}
