// SPDX-License-Identifier: Apache-2.0
// The page that checks and replays an exported folder. See docs/internals/browser.md.
import { byId, count, make, makeButton, note, saveBlob } from "../dom.js";
import { policyOf } from "../receipts/policy.js";
import { makeTar } from "../sets/tar.js";
import { setText } from "../ui/redraw.js";
import { Findings } from "./findings.js";
import { Folder } from "./folder.js";
import { isHash } from "./json.js";
import { replayFolder } from "./replay.js";
import { reportAsText, reportOf } from "./report.js";
import { resultsSection } from "./results.js";
import { verifyFolder } from "./verify.js";

const kShownLines = 50;
const kMarks = { holds: "✓", fails: "✗", open: "?" };

/** @param {string} id */
const field = (id) => /** @type {HTMLInputElement} */ (byId(id));

byId("unsupported").hidden = true;
byId("form").hidden = false;
// A report must never stand beside a folder or a key that it is not about.
byId("form").addEventListener("input", clearReport);
byId("form").addEventListener("submit", (event) => {
  event.preventDefault();
  run(event.submitter?.id !== "verify");
});

/** @param {boolean} replays */
async function run(replays) {
  const stopping = new AbortController();
  byId("stop").onclick = () => stopping.abort(new Error("You stopped the check."));
  clearReport();
  showBusy(true);
  try {
    const question = await readQuestion(replays);
    const folder = new Folder(field("folder").files ?? []);
    const findings = new Findings();
    const checking = { folder, findings, signal: stopping.signal, onProgress: showProgress };
    const tasks = await verifyFolder(checking, question);
    if (replays) await replayFolder(checking, tasks, question.sample);
    showReport(reportOf(findings, question), folder);
  } catch (error) {
    stopping.abort();
    byId("error").textContent = /** @type {Error} */ (error).message;
  }
  showBusy(false);
}

/** @type {(replays: boolean) => Promise<Question>} */
async function readQuestion(replays) {
  // A hash that was copied from a paper may be broken across lines.
  const typed = field("cited").value.replace(/\s/g, "").toLowerCase();
  const cited = typed === "" ? "" : typed.replace(/^(sha256:)?/, "sha256:");
  if (cited && !isHash(cited)) {
    throw new Error("The cited hash must be “sha256:” and 64 hexadecimal digits.");
  }
  const [keys, witnesses, required] = ["key", "witnesses", "required"].map((id) => field(id).value);
  const policy = await policyOf({ keys, witnesses, required });
  if (policy.keys.length === 0 && (keys.trim() || policy.required > 0)) {
    throw new Error("The key of the log is missing.");
  }
  if (policy.keys.length > 0 && !isSecureContext) {
    throw new Error("To check signatures, save this page and open it from your disk.");
  }
  return { cited, policy, replays, sample: Number(field("sample").value || Infinity) };
}

/** @param {boolean} isBusy */
function showBusy(isBusy) {
  for (const id of ["fields", "replay", "verify"]) field(id).disabled = isBusy;
  for (const id of ["stop", "working"]) byId(id).hidden = !isBusy;
  showProgress(isBusy ? "Reading the folder…" : "", 0, 1);
  (isBusy ? byId("stop") : (document.getElementById("outcome") ?? byId("replay"))).focus();
}

/** @type {Checking["onProgress"]} */
function showProgress(stage, done, total) {
  setText(byId("stage"), stage);
  setText(byId("done"), `${count(done)} of ${count(total)}`);
  Object.assign(byId("progress"), { max: total, value: done });
}

function clearReport() {
  for (const id of ["report", "error"]) byId(id).replaceChildren();
}

/** @type {(report: FolderReport, folder: Folder) => void} */
function showReport(report, folder) {
  const { outcome, verdicts, lists } = report;
  const save = () => saveBlob(new Blob([reportAsText(report)]), "replay-report.txt");
  const saveResults = () => saveBlob(makeTar(folder.results()), "checked-results.tar");
  byId("report").replaceChildren(
    make("h2", { id: "outcome", class: outcome.state, tabindex: "-1" }, marked(outcome)),
    make("p", {}, outcome.text),
    ...verdicts.map(verdictPanel),
    ...lists.map(listSection),
    make(
      "p",
      {},
      makeButton("Save the report", save),
      " ",
      outcome.state === "holds" && makeButton("Save the checked results", saveResults),
    ),
  );
  if (outcome.state === "holds") byId("report").append(resultsSection(folder.results()));
}

/** @param {Verdict} verdict */
function marked({ state, title }) {
  return [make("span", { "aria-hidden": "true" }, `${kMarks[state]} `), title];
}

/** @param {Verdict} verdict */
function verdictPanel(verdict) {
  const content = [make("h3", {}, marked(verdict)), make("p", {}, verdict.text)];
  return make("div", { class: `panel verdict ${verdict.state}` }, content);
}

/** @param {FolderReport["lists"][number]} list */
function listSection({ title, lines }) {
  const items = lines.slice(0, kShownLines).map((line) => make("li", {}, line));
  const more = lines.length - items.length;
  const rest = more > 0 && note(`Save the report to see ${count(more)} more.`);
  return make("section", {}, make("h3", {}, title), make("ul", {}, items), rest);
}
