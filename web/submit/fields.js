// SPDX-License-Identifier: Apache-2.0
// The fields that describe a task, and the submission that their values make.

import { labelled, make } from "../dom.js";
import {
  checkbox,
  checkedJson,
  input,
  linesOf,
  numberInput,
  parsePairs,
  row,
  select,
  textArea,
} from "../ui/forms.js";

const kMiB = 2 ** 20;
const kHour = 3_600;
const kCheckpoints = "Save checkpoints";
const kVerifications = {
  none: "Trust the node",
  quorum: "Several nodes must agree",
  refereed: "Several nodes, and the coordinator if they disagree",
  recheck: "The coordinator runs it again",
  auto: "The cheapest reliable way",
};

/** Creates the fields of the call. They keep their values when another program is chosen. */
export function makeCallFields() {
  const functions = make("select", { name: "function" });
  const inputFile = make("input", { type: "file" });
  const scalar = [
    labelled("Function", functions),
    input("Arguments", "args", { placeholder: "2, 40" }, "Numbers, separated by commas."),
  ];
  const reactor = [
    textArea("Input", "input", { rows: 3 }),
    labelled("or a file as input", inputFile),
  ];
  const command = [
    row(
      textArea("Arguments", "argv", {}, "One per line."),
      textArea("Environment", "env", { placeholder: "NAME=value" }, "One per line."),
    ),
    ...reactor,
  ];
  const element = make("div", { class: "fields" });
  return {
    element,
    /** @param {Api.Module} [module] */
    fit(module) {
      const signatures = Object.entries(module?.functions ?? {});
      functions.replaceChildren(
        ...signatures.map(([name, type]) => new Option(`${name} ${type}`, name)),
      );
      element.replaceChildren(
        ...(module ? { scalar, reactor, "wasi-command": command }[module.abi] : []),
      );
    },
    /** @param {import("../ui/forms.js").Values} values */
    input({ input: text = "" }) {
      const file = inputFile.isConnected && inputFile.files?.[0];
      if (file && text) throw new Error("Give the input as text or as a file, not both.");
      return file || new Blob([text]);
    },
  };
}

export const termFields = () => [
  row(
    input("Name", "name", { maxlength: 128 }),
    numberInput(
      "Time limit in seconds",
      "seconds",
      { required: false, max: 30 * 24 * kHour },
      "By default 60, or 30 days with checkpoints.",
    ),
    select("Verification", "verification", kVerifications),
  ),
  checkbox(`${kCheckpoints}, so that the program survives its node`, "checkpoints"),
  make(
    "details",
    {},
    make("summary", {}, "Limits, nodes and tags"),
    make(
      "div",
      { class: "fields" },
      row(
        numberInput("Memory in MiB", "memory", { max: 4096, value: 256 }),
        numberInput("Room in /out, in MiB", "out", { min: 0, value: 256 }),
        numberInput("Scratch space in MiB", "scratch", { min: 0, value: 0 }),
      ),
      row(
        numberInput("Priority, 0 to 9", "priority", { min: 0, max: 9, value: 5 }),
        input("Regions", "regions", {}, "Separated by commas."),
        numberInput(
          "Gas between saved states",
          "checkpoint_gas",
          { required: false, max: Number.MAX_SAFE_INTEGER },
          "By default, that of about ten minutes.",
        ),
      ),
      row(
        textArea("Node labels", "labels", { placeholder: "key=value" }),
        textArea("Tags", "tags", { placeholder: "key=value" }),
      ),
      input(
        "Successful exit codes",
        "success_codes",
        { placeholder: "10, 20", pattern: " *\\d+( *, *\\d+)* *" },
        "Besides 0, separated by commas.",
      ),
      checkbox("A running clock, which advances as the program computes", "running_clock"),
      checkbox("Only nodes with a GPU", "gpu"),
    ),
  ),
];

/** @type {(module: Api.Module, values: import("../ui/forms.js").Values) => Submission} */
export function submissionOf({ module_id, abi }, values) {
  const isCommand = abi === "wasi-command";
  const mode = values.verification;
  const hasCheckpoints = "checkpoints" in values || values.checkpoint_gas !== "";
  if (Number(values.seconds) > kHour && !hasCheckpoints)
    throw new Error(`A time limit above an hour needs “${kCheckpoints}”.`);
  return {
    module_id,
    name: values.name || values.script?.slice(-128) || undefined,
    ...(abi === "scalar" && {
      function: values.function,
      args: checkedJson(`[${values.args}]`, "The list of arguments"),
    }),
    ...(isCommand && {
      argv: [...(values.script ? [values.script] : []), ...linesOf(values.argv)],
      env: parsePairs(values.env, "Environment"),
    }),
    ...(hasCheckpoints && { checkpoints: true }),
    ...(values.checkpoint_gas && { checkpoint_gas: Number(values.checkpoint_gas) }),
    ...(values.success_codes && { success_codes: values.success_codes.split(",").map(Number) }),
    ...("running_clock" in values && { running_clock: true }),
    priority: Number(values.priority),
    tags: parsePairs(values.tags, "Tags"),
    verification: mode === "refereed" ? { mode: "quorum", referee: true } : { mode },
    limits: {
      memory_mb: Number(values.memory),
      ...(isCommand && {
        files_bytes: kMiB * Number(values.out),
        scratch_bytes: kMiB * Number(values.scratch),
      }),
    },
    requirements: {
      ...(values.seconds && { max_execution_time_sec: Number(values.seconds) }),
      require_gpu: "gpu" in values,
      regions: values.regions
        .split(",")
        .map((each) => each.trim())
        .filter(Boolean),
      labels: parsePairs(values.labels, "Node labels"),
    },
  };
}
