// SPDX-License-Identifier: Apache-2.0
// Repairs suspect results, and reports what changed and what is left.

import { messageOf, path, post } from "../api.js";
import { count, make, makeButton, note, plural } from "../dom.js";
import { idOf, isSet, nameOf } from "../tasks/table.js";
import { ask } from "../ui/dialogs.js";
import { checkbox, numberInput } from "../ui/forms.js";
import { stageLink } from "../ui/links.js";
import { warning } from "./doubt.js";

const kFirstPauseMs = 200;
const kLongestPauseMs = 1_000;

/** @typedef {{repair?: Api.RepairReport, next_cursor?: string}} Step */

/**
 * Repeats the request until the repair has ended or the user closes the dialog. It stops at a
 * warning before anything has begun, unless `warned` says that the user has seen it.
 * @type {(target: string, body: object, progress: import("../ui/dialogs.js").Progress, warned: Set<string>) => Promise<Api.RepairReport>}
 */
async function followRepair(target, body, { tell, signal }, warned) {
  let cursor;
  for (let pause = kFirstPauseMs; ; pause = Math.min(1.5 * pause, kLongestPauseMs)) {
    /** @type {Step} */
    const { repair, next_cursor: next } = await post(target, body, {
      query: { partial: "true", warn_first: "true", cursor },
      signal,
    });
    if (!repair) throw new Error("A repair needs a coordinator of release 0.6.0 or later.");
    if (repair.warning && next && !warned.has(target)) {
      warned.add(target);
      throw new Error(`Warning: ${repair.warning}. To go on anyway, start the repair again.`);
    }
    if (!next) return repair;
    cursor = next;
    tell(
      `Waiting for ${plural(repair.running ?? 0, "repair")}. If you close this message, those that have begun go on, but no others begin.`,
    );
    await new Promise((resolve) => setTimeout(resolve, pause));
  }
}

/** @param {Api.RepairedStage} stage */
function stageNotes(stage) {
  const { id, is_set, retry_id: newId, failed, left, refusal } = stage;
  const reasons = [
    failed > 0 && ` ${plural(failed, "repair")} did not complete, which leaves the old result.`,
    refusal && ` Reason: ${refusal}.`,
  ].filter(Boolean);
  return [
    (left > 0 || reasons.length > 0) &&
      warning(
        ["In ", stageLink(stage), `, ${plural(left, "result")} ${left === 1 ? "is" : "are"}`],
        " still in doubt.",
        reasons.length > 0
          ? reasons
          : " An earlier stage is still in doubt, or another node was caught. Repair it again.",
      ),
    newId &&
      newId !== id &&
      note("The repair of ", stageLink(stage), " is ", stageLink({ id: newId, is_set }), "."),
  ];
}

/** @param {Api.RepairReport[]} reports */
function outcomeOf(reports) {
  /** @param {"changed" | "unchanged"} name */
  const sum = (name) => reports.reduce((total, report) => total + report[name], 0);
  // A stage with several sources is in several reports, of which the last is current.
  const stages = new Map(reports.flatMap((report) => report.stages).map((each) => [each.id, each]));
  return [
    make(
      "p",
      {},
      `${plural(sum("changed"), "result")} changed, and ${count(sum("unchanged"))} stayed the same.`,
      sum("changed") > 0 && " Replace any copies that you have saved.",
    ),
    [...stages.values()].map(stageNotes),
  ];
}

/** @param {Work} work */
function askToRepair(work) {
  const sources = work.suspect_sources ?? [];
  const starts = sources.length > 0 ? sources : [{ id: idOf(work), is_set: isSet(work) }];
  const mayStayInSet = isSet(work) && sources.length === 0;
  /** @type {Set<string>} */
  const warned = new Set();
  ask({
    title: `Repair ${nameOf(work)}`,
    text: "Suspect tasks run again with the same random numbers. A different result replaces the old one only if the coordinator's own run confirms it.",
    fields: [
      mayStayInSet
        ? checkbox("Also repair later stages, which may have read a changed result", "dependents", {
            checked: true,
          })
        : note("The repair starts where the doubt begins, and covers all later stages."),
      numberInput("Time limit in seconds", "seconds", { required: false }, "Empty keeps it."),
    ],
    verb: "Start the repair",
    async act(values, progress) {
      const route = mayStayInSet && !("dependents" in values) ? "retry" : "retry/dependents";
      const body = {
        suspect: true,
        ...(values.seconds && { requirements: { max_execution_time_sec: Number(values.seconds) } }),
      };
      /** @type {Api.RepairReport[]} */
      const reports = [];
      for (const start of starts) {
        const target = `${path(start.is_set ? "sets" : "tasks", start.id)}/${route}`;
        try {
          reports.push(await followRepair(target, body, progress, warned));
        } catch (error) {
          if (reports.length === 0) throw error;
          const stopped = ["The repair stopped at ", stageLink(start), `: ${messageOf(error)}`];
          return [outcomeOf(reports), warning(stopped)];
        }
      }
      return outcomeOf(reports);
    },
  });
}

/** @param {Work} work */
export const repairButton = (work) =>
  make(
    "p",
    {},
    makeButton("Repair", () => askToRepair(work), "main"),
  );
