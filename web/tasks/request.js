// SPDX-License-Identifier: Apache-2.0
// Shows what a task was asked: its call, its input and files, its limits and its requirements.

import { download, find, get, path, request } from "../api.js";
import {
  bytes,
  code,
  count,
  duration,
  facts,
  gasCount,
  make,
  makeButton,
  note,
  pairsOf,
  saveBlob,
  section,
  shortId,
  textBlock,
} from "../dom.js";
import { itemLink, withCommas } from "../ui/links.js";
import { argumentsOf, callOf, functionOf, isRounded } from "./call.js";
import { fileTable, kMostFiles } from "./files.js";

const kPreviewBytes = 4_096;
const kNoGasLimit = 1e15;
const kNoGasLimitWithCheckpoints = 2 ** 62;

/** @type {(task: Api.TaskInfo, gas: number | string) => boolean} */
export const hasGasLimit = (task, gas) =>
  BigInt(gas) < (task.checkpoints ? kNoGasLimitWithCheckpoints : kNoGasLimit);

/** @type {(label: string, text?: string) => Content} */
const block = (label, text) => text && [make("h3", {}, label), textBlock(label, text)];

/**
 * Returns a function's call. JSON.parse rounds 64-bit integers, so those are read again as text.
 * @param {Api.TaskInfo} task
 */
async function exactCallOf(task) {
  if (!task.args?.some(isRounded)) return callOf(task);
  /** @type {(key: string, value: unknown, context?: {source: string}) => unknown} */
  const revive = (_, value, context) => (isRounded(value) && context?.source) || value;
  return callOf(JSON.parse(await (await download(path("tasks", task.task_id))).text(), revive));
}

/** @type {(task: Api.TaskInfo, size?: number) => Promise<Content>} */
async function inputOf(task, size) {
  if (!size || task.task_type === "federated_learning") return null;
  const target = path("tasks", task.task_id, "input");
  const save = makeButton(`Save the input, ${bytes(size)}`, async () =>
    saveBlob(await download(target), `${task.task_id}.input`),
  );
  // The input of a proof is its secret, so it does not appear unasked.
  if (task.task_type === "zk_proof") return make("p", {}, save);
  const answer = await request("GET", target, {
    headers: { Range: `bytes=0-${kPreviewBytes - 1}` },
  });
  const start = new TextDecoder().decode(await answer.arrayBuffer(), {
    stream: size > kPreviewBytes,
  });
  const isText = !start.includes("\ufffd") && !start.includes("\0");
  return [
    isText && block(size > kPreviewBytes ? "Start of the input" : "Input", start),
    make("p", {}, save),
  ];
}

/** @type {(task: Api.TaskInfo, settings: Api.TaskSettings) => Content} */
function terms(task, { limits, requirements: needs, max_retries, reuse }) {
  return facts([
    ["Time limit", duration(1_000 * needs.max_execution_time_sec)],
    ["Memory", `${count(limits.memory_mb)} MiB`],
    ["Gas limit", hasGasLimit(task, limits.gas) && gasCount(limits.gas)],
    ["Output limit", bytes(limits.output_bytes)],
    ["Room in /out", limits.files_bytes ? bytes(limits.files_bytes) : "none"],
    ["Scratch space", limits.scratch_bytes ? bytes(limits.scratch_bytes) : "none"],
    ["/dev/null", Boolean(limits.dev_null) && "yes"],
    ["Successful exit codes", task.success_codes && [0, ...task.success_codes].join(", ")],
    ["Running clock", task.running_clock && "yes"],
    ["Priority", task.priority],
    ["Retries allowed", max_retries],
    ["Seed", task.seed],
    ["May reuse a result", reuse && "yes"],
    ["Nodes at once", needs.min_nodes > 1 && count(needs.min_nodes)],
    ["GPU", needs.require_gpu && "required"],
    ["Regions", needs.regions?.join(", ")],
    ["Node type", needs.node_type],
    ["Node labels", pairsOf(needs.labels).join(", ")],
    ["Least health", needs.min_health_score],
    ["Least memory of the node, GB", needs.min_memory_gb],
    ["Least bandwidth, Mbit/s", needs.min_bandwidth_mbps],
    ["Most latency, ms", needs.max_latency_ms],
    ["Comes after", withCommas((task.after ?? []).map((id) => itemLink("tasks", id, shortId(id))))],
  ]);
}

/** @param {Api.TaskInfo} task */
export async function readRequest(task) {
  /** @type {[Api.TaskSettings, Api.TaskFileList | null]} */
  const [settings, files] = await Promise.all([
    get(path("tasks", task.task_id, "settings")),
    find(path("tasks", task.task_id, "files"), { given: "true", limit: kMostFiles + 1 }),
  ]);
  const awaited = (settings.awaited_files ?? [])
    .slice(0, kMostFiles)
    .map((file) => code(file.path));
  return section(
    "Request",
    make("div", { class: "panel" }, terms(task, settings)),
    block("Call", await exactCallOf(task)),
    functionOf(task)
      ? make(
          "details",
          {},
          make("summary", {}, "Arguments"),
          textBlock("Arguments", argumentsOf(task)),
        )
      : block("Arguments", argumentsOf(task)),
    block("Environment", pairsOf(task.env).join("\n")),
    await inputOf(task, settings.input_size),
    files && files.items.length > 0 && fileTable(task, files.items, true),
    awaited.length > 0 && note("Files from earlier stages: ", withCommas(awaited)),
  );
}
