// SPDX-License-Identifier: Apache-2.0
// The fields in which a retry gets new limits. They show the current limits but start empty, so
// that only what the user enters is sent: the tasks of a set can each have their own.

import { get, path } from "../api.js";
import { bytes, count, gasCount, labelled, make, plural } from "../dom.js";
import { exceededOutputLimit } from "../released_words.js";
import { row } from "../ui/forms.js";
import { hasGasLimit } from "./request.js";
import { isSet } from "./table.js";

const kMiB = 2 ** 20;
const kMostRows = 500;
/** The limits of each task cost a request. */
const kMostSamples = 20;

/** @typedef {number | string} Amount Large amounts of gas are strings. */
/** @typedef {Api.TaskSettings & {task: Api.TaskInfo}} Sample */

/**
 * @typedef {object} Limit
 * @property {string} label
 * @property {(sample: Sample) => Amount} of
 * @property {(amount: Amount) => string} format
 * @property {number} [unit] The amount that 1 in the field stands for, if that is not 1.
 * @property {boolean} [restarts] Whether a saved state fits only the old value.
 */

/** @type {(unit: string) => Limit["format"]} */
const inUnit = (unit) => (amount) => `${count(Number(amount))} ${unit}`;
/** @type {Limit["format"]} */
const asRoom = (amount) => (amount ? bytes(Number(amount)) : "none");

/** @type {Record<string, Limit>} */
const kLimits = {
  seconds: {
    label: "Time limit in seconds",
    of: ({ requirements }) => requirements.max_execution_time_sec,
    format: inUnit("s"),
  },
  gas: {
    label: "Gas limit",
    of: ({ task, limits }) => (hasGasLimit(task, limits.gas) ? limits.gas : Infinity),
    format: (gas) => (gas === Infinity ? "unlimited" : gasCount(gas)),
  },
  output: {
    label: "Output in bytes",
    of: ({ limits }) => limits.output_bytes,
    format: inUnit("bytes"),
  },
  files: {
    label: "Files under /out in MiB",
    of: ({ limits }) => limits.files_bytes,
    format: asRoom,
    unit: kMiB,
  },
  memory: {
    label: "Memory in MiB",
    of: ({ limits }) => limits.memory_mb,
    format: inUnit("MiB"),
    restarts: true,
  },
  scratch: {
    label: "Scratch space in MiB",
    of: ({ limits }) => limits.scratch_bytes,
    format: asRoom,
    unit: kMiB,
    restarts: true,
  },
  checkpoint_gas: {
    label: "Gas between checkpoints",
    of: ({ task }) => task.checkpoints?.interval_gas ?? 0,
    format: (gas) => (gas ? gasCount(gas) : "no checkpoints"),
  },
};

/** @type {Record<string, string | undefined>} */
const kLimitByCause = {
  timeout: "seconds",
  out_of_gas: "gas",
  out_of_memory: "memory",
  memory_limit: "memory",
  scratch_limit: "scratch",
};

/** @type {(limit: Limit, entered: unknown) => number | undefined} */
const amountOf = ({ unit = 1 }, entered) => (entered ? Number(entered) * unit : undefined);

/**
 * Returns the members of a retry's request for the fields that are filled in.
 * @param {import("../ui/forms.js").Values} values
 */
export function enteredLimits(values) {
  /** @param {string} name */
  const given = (name) => amountOf(kLimits[name], values[name]);
  return {
    requirements: { max_execution_time_sec: given("seconds") },
    limits: {
      gas: given("gas"),
      output_bytes: given("output"),
      files_bytes: given("files"),
      memory_mb: given("memory"),
      scratch_bytes: given("scratch"),
    },
    checkpoint_gas: given("checkpoint_gas"),
  };
}

/** @type {(task: Api.TaskInfo) => string[]} */
const causesOf = ({ failure }) => (failure ? [failure.reason, ...failure.causes] : []);

/**
 * Returns the name of the limit that stopped a task, if one did.
 * @param {Api.TaskInfo} task
 */
function limitHitBy(task) {
  const causes = causesOf(task);
  if (task.failure?.reason !== "output_too_large")
    return causes.map((cause) => kLimitByCause[cause]).find(Boolean);
  return causes.includes("storage_quota") ? undefined : exceededOutputLimit(task.failure);
}

/**
 * Returns the first tasks that a retry would run, and whether there are no others.
 * @param {Work} work
 */
async function readUnfinished(work) {
  if (!isSet(work)) return { tasks: [work], areAll: true };
  // Separate pages keep many cancelled tasks from hiding the one that failed.
  /** @type {Api.TaskList[]} */
  const pages = await Promise.all(
    ["failed", "cancelled"].map((status) =>
      get(path("sets", work.set_id, "tasks"), { status, outputs: "false", limit: kMostRows }),
    ),
  );
  const tasks = pages.flatMap((page) => page.items);
  return { tasks, areAll: tasks.length >= work.failed + work.cancelled };
}

/**
 * Reads the limits of some of the tasks, first of those that a limit stopped.
 * @type {(tasks: Api.TaskInfo[]) => Promise<Sample[]>}
 */
const readSamples = (tasks) =>
  Promise.all(
    [...new Set([...tasks.filter(limitHitBy), ...tasks])]
      .slice(0, kMostSamples)
      .map(async (task) => ({ ...(await get(path("tasks", task.task_id, "settings"))), task })),
  );

/** @type {(limit: Limit, samples: Sample[]) => string} */
function rangeOf({ of, format }, samples) {
  const amounts = samples.map(of).sort((a, b) => Number(a) - Number(b));
  const ends = [...amounts.slice(0, 1), ...amounts.slice(-1)].map(format);
  return [...new Set(ends)].join(" to ");
}

/**
 * @param {string} name
 * @param {boolean} mayResume
 */
function limitField(name, mayResume) {
  const limit = kLimits[name];
  const range = { min: 1, max: Number.MAX_SAFE_INTEGER };
  const input = make("input", { name, type: "number", autocomplete: "off", ...range });
  const label = labelled(limit.label, input);
  const hint = label.appendChild(make("span", { class: "soft" }));
  const caution = label.appendChild(make("strong", { class: "bad", "aria-live": "polite" }));
  let highest = 0;
  const compare = () => {
    const isLower = (amountOf(limit, input.value) ?? highest) < highest;
    caution.textContent = isLower ? "You have entered a lower value." : "";
  };
  input.addEventListener("input", compare);
  return {
    name,
    input,
    label,
    /** @type {(samples: Sample[], wasHit: boolean) => void} */
    show(samples, wasHit) {
      highest = Math.max(0, ...samples.map((sample) => Number(limit.of(sample))));
      compare();
      hint.replaceChildren(
        samples.length > 0 ? `Now: ${rangeOf(limit, samples)}. ` : "",
        wasHit ? make("strong", { class: "bad" }, "This was too low. ") : "",
        mayResume && limit.restarts ? "A change means starting over." : "",
      );
    },
  };
}

/**
 * Creates the fields, with the focus on the limit that stopped the most tasks. `showCause` narrows
 * what they show to the tasks with one cause of failure, or to all tasks if it is empty.
 * @param {Work} work
 * @param {boolean} mayResume
 */
export async function limitFields(work, mayResume) {
  const { tasks, areAll } = await readUnfinished(work);
  const fields = Object.keys(kLimits).map((name) => limitField(name, mayResume));
  const scope = make("p", { class: "soft", role: "status" });
  let latestCause = "";

  /** @param {string} cause */
  async function showCause(cause) {
    latestCause = cause;
    const chosen = tasks.filter((task) => !cause || causesOf(task).includes(cause));
    // The retry does not need the current limits, so their loss is only reported below.
    const samples = await readSamples(chosen).catch(() => []);
    if (cause !== latestCause) return;
    const hit = new Set(chosen.map(limitHitBy));
    for (const field of fields) field.show(samples, hit.has(field.name));
    scope.hidden = areAll && samples.length === chosen.length;
    scope.textContent =
      samples.length > 0
        ? `These are the limits of ${plural(samples.length, "task")}. Those of the others may differ.`
        : "The current limits were not read. The page of each task shows its own.";
  }
  await showCause("");

  const hits = fields.map(({ name }) => tasks.filter((task) => limitHitBy(task) === name).length);
  const most = Math.max(...hits);
  if (most > 0) fields[hits.indexOf(most)].input.autofocus = true;
  return { content: [row(...fields.map((field) => field.label)), scope], showCause };
}
