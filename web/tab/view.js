// SPDX-License-Identifier: Apache-2.0
// Fills in join.html.
import { byId, bytes, count, duration, make, makeTable, shortId } from "../dom.js";
import { CACHE_BYTES } from "./cache.js";
import { randomHex } from "./membership.js";
import { MEMORY_BYTES } from "./sandbox.js";
import { canKeepScreenOn } from "./wakefulness.js";

export const fields = {
  name: /** @type {HTMLInputElement} */ (byId("name")),
  cores: /** @type {HTMLSelectElement} */ (byId("cores")),
  screen: /** @type {HTMLInputElement} */ (byId("screen")),
};

/** @type {Partial<Record<RunStatus, string>>} */
const OUTCOMES = {
  ok: "done",
  paused: "part done",
  handed_back: "given back",
  exit_code: "program failed",
};

/** @type {Column<FinishedTask>[]} */
const COLUMNS = [
  { name: "Task", cell: (task) => make("code", {}, shortId(task.id)), aside: true },
  { name: "For", cell: (task) => task.owner },
  { name: "Outcome", cell: (task) => OUTCOMES[task.status] ?? task.status.replaceAll("_", " ") },
  { name: "Time", cell: (task) => duration(task.ms) },
];

const recent = makeTable("The latest tasks", COLUMNS, (task) => task.epoch);

/**
 * Sets an element's text only if it differs, so that screen readers do not repeat it.
 * @param {string} id
 * @param {string} text
 */
function setText(id, text) {
  if (byId(id).textContent !== text) byId(id).textContent = text;
}

/**
 * Shows why the visitor cannot join, in place of the invitation.
 * @param {string} reason
 */
export function showRefusal(reason) {
  byId("loading").hidden = true;
  byId("refusal").hidden = false;
  setText("reason", reason);
}

/**
 * @param {MembershipRecord} record
 * @param {string[]} notes
 */
export function showInvitation({ inviter, name, cores }, notes) {
  setText("asker", inviter || location.host);
  setText("host", location.host);
  byId("unchecked").hidden = !inviter;
  setText("memory", bytes(MEMORY_BYTES).replace(".0", ""));
  setText("storage", bytes(CACHE_BYTES).replace(".0", ""));
  byId("notes").replaceChildren(...notes.map((note) => make("p", { class: "note" }, note)));

  const most = navigator.hardwareConcurrency || 1;
  const options = Array.from({ length: most }, (_, i) => make("option", {}, i + 1));
  fields.cores.replaceChildren(...options);
  fields.cores.value = String(Math.min(cores || Math.ceil(most / 2), most));
  setText("all-cores", `of ${most}`);
  fields.name.value = name || `tab-${randomHex(3)}`;
  byId("screen-choice").hidden = !canKeepScreenOn;
  byId("recent").append(recent.element);

  for (const id of ["loading", "refusal"]) byId(id).hidden = true;
  byId("invitation").hidden = false;
}

/** @param {import("./session.js").Session} session */
export function showSession({ state, membership, isActive }) {
  const { name, token, tasks, busyMs } = membership.record;
  setText("status", statusText(state, membership));
  byId("status").className =
    state.stage === "working" && !state.obstacle ? "state online" : "state";
  setText("error", state.error);
  setText("toggle", isActive ? "Stop" : "Start");
  byId("controls").hidden = state.stage === "left" || state.stage === "removed";
  document.title = `${isActive ? "Working" : "Lend this tab"} · Ambient VCP`;
  if (membership.exists) fields.name.value = name;
  fields.name.readOnly = isActive || membership.exists;

  byId("work").hidden = !token;
  setText("running", count(state.running));
  setText("tasks", count(tasks));
  setText("busy", duration(busyMs));
  recent.show(state.recent, "No task has ended since this page was opened.");
}

/**
 * @param {SessionState} state
 * @param {import("./membership.js").Membership} membership
 */
function statusText({ stage, obstacle }, membership) {
  if (stage === "starting") return "Starting…";
  if (stage === "working") return obstacle || "Taking tasks. Keep this page open.";
  if (stage === "left") return "You have left. Nothing of this node remains in the browser.";
  if (stage === "removed") return "Stopped.";
  if (membership.isInUseElsewhere) return "This node runs in another tab. Start moves it here.";
  if (stage === "stopped") return "Stopped. Nothing is running.";
  return membership.record.token
    ? "Welcome back. Nothing runs until you press Start."
    : "Nothing runs until you press Start.";
}
