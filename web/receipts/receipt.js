// SPDX-License-Identifier: Apache-2.0
// The receipt panel of a task: checks the receipt and shows what matched and what was not compared.

import { find, get, messageOf, path, readText, request } from "../api.js";
import { count, flatten, make, makeButton, saveBlob, section, textBlock } from "../dom.js";
import { CheckFailure, checkReceipt } from "./check.js";
import { countCosigners } from "./evidence.js";
import { expectationOf } from "./expectation.js";
import { describeIntervals } from "./intervals.js";
import { kLevelWords } from "./method.js";
import { parseKeys } from "./notes.js";
import { makeTrustForm } from "./trust.js";

const kWitnessWaitMs = 30_000;
const kWitnessPollMs = 500;

/**
 * Display names for the steps and fields whose names are not self-explanatory.
 * @type {Record<string, string>}
 */
const kWords = {
  evidence: "signature and place in the log",
  module_id: "program",
  args: "arguments of the function",
  argv: "arguments",
  env: "environment",
  files: "input files",
  size: "number of nodes",
  gas_used: "gas",
  output_files: "list of files",
  file_contents: "contents of the files",
  archive: "archive of all files",
};

/** @param {string} name */
const inWords = (name) => kWords[name] ?? name.replaceAll("_", " ");
/** @param {Content[]} content */
const holds = (...content) => make("li", {}, "✓ ", content);
/** @param {Content[]} content */
const open = (...content) => make("li", {}, "? ", content);

/**
 * @param {string} id The task that the user opened.
 * @param {Api.TaskInfo} task As it is shown.
 */
export function receiptSection(id, task) {
  const save = async () => {
    const answer = await request("GET", path("tasks", id, "receipt"), {
      query: { witnessed: "true" },
    });
    saveBlob(await answer.blob(), `${id}.receipt.json`);
  };
  const command = `vcp receipts get ${id} >receipt.json
vcp receipts verify receipt.json --key KEY --task ${id} --module PROGRAM --output OUTPUT`;
  return section(
    "Receipt",
    make("p", {}, make("code", {}, task.receipt_id)),
    window.isSecureContext
      ? checkPanel(id, task)
      : make(
          "p",
          { class: "soft" },
          "Browsers can verify receipts only on pages loaded over HTTPS or from this machine.",
        ),
    make("p", { class: "soft" }, "To check it without relying on this server’s page:"),
    textBlock("Commands", command),
    makeButton("Save the receipt", save),
    make(
      "p",
      { class: "soft" },
      "Anyone can replay the folder that ",
      make("code", {}, `vcp receipts export ${id} -o FOLDER`),
      " writes, with ",
      make("a", { href: "vcp-replay.html", download: true }, "the replay page"),
      ".",
    ),
  );
}

/** @type {(id: string, task: Api.TaskInfo) => Content} */
function checkPanel(id, task) {
  const findings = make("ul", { class: "checks" });
  /** @param {Content} lines */
  const tell = (lines) => findings.replaceChildren(...flatten(lines));
  const trust = makeTrustForm(() => tell([]));
  const check = async () => {
    tell(make("li", { class: "soft" }, "Checking…"));
    try {
      tell(await verify(id, task, await trust.policy()));
    } catch (error) {
      const what =
        error instanceof CheckFailure
          ? `The receipt is invalid (${inWords(error.step)})`
          : "The receipt could not be checked";
      tell(make("li", { class: "bad" }, `✗ ${what}: ${messageOf(error)}`));
    }
  };
  return [
    make("details", {}, make("summary", {}, "Pin the log’s key and witnesses"), trust.element),
    make("p", {}, makeButton("Verify it in this browser", check)),
    make("div", { role: "status" }, findings),
  ];
}

/** @type {(id: string, task: Api.TaskInfo, pinned: Check.Policy) => Promise<Content>} */
async function verify(id, task, pinned) {
  const serversKeys = pinned.keys.length > 0 ? null : await readText("/log/key");
  const keys = serversKeys === null ? pinned.keys : await parseKeys(serversKeys, "log");
  const policy = { ...pinned, keys };
  const evidence = await fetchCosigned(id, policy);
  const known = await expectationOf(id, task, evidence);
  const report = await checkReceipt(evidence, policy, known, fetchLinked);
  const { checkpoints } = /** @type {Check.Json} */ (evidence.receipt);
  const others = report.compared.filter((name) => name !== "output" && name !== "output_text");
  return [
    report.compared.includes("output") && holds("The receipt matches the output shown here"),
    holds(`Matching fields: ${others.map(inWords).join(", ")}`),
    holds(`It is entry ${evidence.leaf_index} of the log’s ${evidence.tree_size}`),
    holds("The log’s checkpoint is signed", serversKeys === null && " with the pinned key"),
    policy.required > 0 && holds(`It is cosigned by ${report.cosigners} of the pinned witnesses`),
    serversKeys !== null &&
      open(
        "The key comes from this server. Pin the one that you were given, or compare it: ",
        make("code", {}, serversKeys),
      ),
    report.notCompared.length > 0 &&
      open(
        "Not compared, or compared only with the server’s claims: ",
        report.notCompared.map(inWords).join(", "),
      ),
    task.unsafe_development_key &&
      open("The proof rests on an unsafe development key, so it may be forged"),
    checkpoints && make("li", {}, `Checkpoints: ${describeIntervals(checkpoints)}`),
    weakestLink(id, report.chain),
  ];
}

/**
 * Returns the receipt once enough witnesses have cosigned, or its latest version on timeout.
 * @type {(id: string, policy: Check.Policy) => Promise<Api.Receipt>}
 */
async function fetchCosigned(id, policy) {
  for (const deadline = Date.now() + kWitnessWaitMs; ;) {
    /** @type {Api.Receipt} */
    const evidence = await get(path("tasks", id, "receipt"), { witnessed: "true" });
    // Waiting cannot fix an invalid checkpoint. The check will report the error.
    const cosigners = await countCosigners(evidence.checkpoint, policy).catch(() => Infinity);
    if (cosigners >= policy.required || Date.now() >= deadline) return evidence;
    await new Promise((resume) => setTimeout(resume, kWitnessPollMs));
  }
}

/** @type {Check.Fetch} */
const fetchLinked = (id) => find(path("tasks", id, "receipt"));

/** @type {(id: string, chain: Check.Chain) => Content} */
function weakestLink(id, { weakest: { level, task, reason }, links, bounded }) {
  return make(
    "li",
    {},
    "Weakest link: ",
    make(
      "strong",
      { class: ["unknown", "unchecked"].includes(level) && "bad" },
      kLevelWords[level],
    ),
    task !== id && [", task ", make("a", { href: `#/${path("tasks", task)}` }, task)],
    reason && `: ${reason}`,
    bounded && `. The chain is longer than the ${count(links)} receipts that are followed.`,
  );
}
