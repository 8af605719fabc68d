// SPDX-License-Identifier: Apache-2.0
// Asks how a retry should differ from the work that has ended, and says what starts over.

import { find, path } from "../api.js";
import { count, make, makeButton, plural, shortId, words } from "../dom.js";
import { readSummary } from "../sets/summary.js";
import { warning } from "../trust/doubt.js";
import { ask } from "../ui/dialogs.js";
import { checkbox, select } from "../ui/forms.js";
import { itemLink, stageLink } from "../ui/links.js";
import { enteredLimits, limitFields } from "./retry_limits.js";
import { idOf, isSet, kindOf } from "./table.js";

const kResume = "Resume or raise limits";

/** @param {import("../ui/forms.js").Values} values */
const optionsOf = (values) => ({
  resume: "resume" in values,
  causes: values.cause ? [values.cause] : undefined,
  ...enteredLimits(values),
});

/**
 * Returns a paragraph for each reason why tasks start over, pass over a state or keep old files.
 * @param {Api.RetryReport} [report]
 */
export function retryNotes(report) {
  /** @type {Content[]} */
  const notes = (report?.started_over ?? []).map(({ tasks, reason, detail }) => [
    `${plural(tasks, "task")} started over, because ${detail}.`,
    reason === "not_requested" &&
      ` To use the saved work, cancel the retry and choose “${kResume}”.`,
  ]);
  if (report?.further_states) {
    const id = report.further_task_id;
    notes.push([
      `${plural(report.further_states, "task")} resumed, although another attempt had come further.`,
      id && [" One such attempt is ", itemLink("tasks", id, shortId(id)), "."],
    ]);
  }
  if (report?.with_old_files) {
    notes.push(
      `${plural(report.with_old_files, "task")} kept the old files of a task that did not complete, even if that task has been retried. To read new files, submit the run anew.`,
    );
  }
  return notes.map((text) => warning(text));
}

/**
 * Says what the coordinator expects of the retry that it advises for one cause.
 * @type {(advice: Api.AdvisedRetry, work: Work) => HTMLElement}
 */
function promiseOf(advice, work) {
  const { cause, tasks, resumed, kept_until: until } = advice;
  return make(
    "li",
    {},
    `${words(cause)}: `,
    advice.id !== idOf(work) && ["retry ", stageLink(advice), " instead, where "],
    resumed > 0
      ? `${count(resumed)} of ${plural(tasks, "task")} can resume`
      : `${plural(tasks, "task")} will start over`,
    resumed > 0 && until && ` until ${new Date(until).toLocaleString()}`,
  );
}

/** @type {(set: Api.Set, onChange: (cause: string) => void) => Promise<Content>} */
async function causeField(set, onChange) {
  const failures = (await readSummary(set.set_id))?.failures ?? [];
  const causes = failures.map(({ cause, tasks }) => [cause, `${words(cause)} (${count(tasks)})`]);
  const choices = { "": "all that did not complete", ...Object.fromEntries(causes) };
  const field = select("Tasks to retry", "cause", choices);
  field.addEventListener("change", ({ target }) => {
    if (target instanceof HTMLSelectElement) onChange(target.value);
  });
  return failures.length > 1 && field;
}

/**
 * Creates a button that asks for the options of a retry. The dialog then shows what `send` returns.
 * @type {(work: Work, send: (options: object, withDependents: boolean) => Promise<unknown>) => HTMLElement}
 */
export function retryOptionsButton(work, send) {
  // An earlier attempt may have a state, even if this one has none.
  const mayResume = isSet(work) || Boolean(work.checkpoints);
  const title = mayResume ? kResume : "Raise limits";
  return makeButton(title, async () => {
    /** @type {Api.RetryAdvice | null} */
    const advice = await find(path(kindOf(work), idOf(work), "retry"));
    const retries = advice?.retries ?? [];
    const limits = await limitFields(work, mayResume);
    ask({
      title,
      text: "Empty fields keep their values. Limits apply to the whole run.",
      fields: [
        retries.length > 0 &&
          make(
            "ul",
            {},
            retries.map((each) => promiseOf(each, work)),
          ),
        isSet(work) && (await causeField(work, limits.showCause)),
        mayResume && checkbox("Resume where a saved state fits", "resume", { checked: true }),
        retries.some((each) => each.dependents && each.id === idOf(work)) &&
          checkbox("Also retry the later stages that were cancelled", "dependents", {
            checked: true,
          }),
        limits.content,
      ],
      verb: "Retry",
      act: (values) => send(optionsOf(values), "dependents" in values),
    });
  });
}
