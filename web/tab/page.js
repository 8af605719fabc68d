// SPDX-License-Identifier: Apache-2.0
// The page at /join. It shows an invitation, and connects the visitor's and the browser's events to
// the session. See docs/internals/browser.md.
import { byId } from "../dom.js";
import { clockWarningOf, inspect, nodeNameOf, obstacleOf, secretOf } from "./invitation.js";
import { Membership, unlessRefused } from "./membership.js";
import { messageOf, outageText, retry } from "./requests.js";
import { Session, SUPPORTED_BROWSERS, WORKER_URL } from "./session.js";
import { TIMER_WORKER_URL } from "./timers.js";
import { fields, showInvitation, showRefusal, showSession } from "./view.js";
import { keepScreenOn } from "./wakefulness.js";

/** In sessionStorage, this tells the page that it has reloaded itself while it was working. */
const CONTINUE_KEY = "vcp.continue";

const UNENCRYPTED =
  "This connection is not encrypted. Others on the network can read the tasks and change this page.";
const UNSTORED =
  "This browser does not let the page store anything. After a reload, you will join as a new node, " +
  "which may need a new link.";

addEventListener("hashchange", () => location.reload());
openPage().catch((error) => showRefusal(messageOf(error)));

async function openPage() {
  const secret = secretOf(location.hash);
  if (!globalThis.WebAssembly || !globalThis.Worker || !AbortSignal.prototype.throwIfAborted) {
    throw new Error(`This browser cannot run tasks. ${SUPPORTED_BROWSERS}`);
  }
  allowOnlyOurWorkers();
  const terms = await retry(
    () => inspect(secret),
    undefined,
    (problem) => showRefusal(outageText(problem)),
  );
  const obstacle = obstacleOf(terms);
  const membership = Membership.choose(secret, !obstacle);
  if (obstacle && !membership.exists) throw new Error(obstacle);

  if (terms) membership.record.inviter = terms.inviter;
  const notes = [
    clockWarningOf(terms),
    isSecureContext ? "" : UNENCRYPTED,
    Membership.canBeStored() ? "" : UNSTORED,
  ];
  showInvitation(membership.record, notes.filter(Boolean));
  const session = new Session(membership, { onChange: () => redraw(session), onUpgrade: reload });
  followVisitor(session);
  followBrowser(session);
  redraw(session);
  if (unlessRefused(() => sessionStorage.getItem(CONTINUE_KEY)) && membership.exists)
    start(session);
  unlessRefused(() => sessionStorage.removeItem(CONTINUE_KEY));
}

/** The page's policy makes the browser ask this function about every script's address. */
function allowOnlyOurWorkers() {
  const allowed = [WORKER_URL.href, TIMER_WORKER_URL.href];
  Reflect.get(globalThis, "trustedTypes")?.createPolicy("default", {
    createScriptURL: (/** @type {string} */ url) => (allowed.includes(url) ? url : null),
  });
}

/** @param {Session} session */
function start(session) {
  fields.name.value = nodeNameOf(fields.name.value);
  session.start(fields.name.value, Number(fields.cores.value));
}

/** Continues with the files of an upgraded coordinator, whose worker may not fit the old core. */
function reload() {
  unlessRefused(() => sessionStorage.setItem(CONTINUE_KEY, "true"));
  location.reload();
}

/** @param {Session} session */
function redraw(session) {
  showSession(session);
  keepScreenOn(session.isActive && fields.screen.checked);
}

/** @param {Session} session */
function followVisitor(session) {
  byId("controls").addEventListener("submit", (event) => {
    event.preventDefault();
    if (session.isActive) session.stop();
    else start(session);
  });
  fields.name.addEventListener("input", () => {
    const isUsable = nodeNameOf(fields.name.value) !== "";
    fields.name.setCustomValidity(isUsable ? "" : "Use the letters A to Z, or digits.");
  });
  fields.cores.addEventListener("change", () => session.isActive && start(session));
  fields.screen.addEventListener("change", () => redraw(session));
  byId("leave").addEventListener("click", () => session.leave());
}

/** @param {Session} session */
function followBrowser(session) {
  addEventListener("pagehide", () => session.stop());
  addEventListener("storage", () => {
    session.yieldToOtherTab();
    redraw(session);
  });
  document.addEventListener("visibilitychange", () => redraw(session));

  // A frozen page cannot renew its leases, so it gives them back and continues when it is resumed.
  let wasActive = false;
  document.addEventListener("freeze", () => {
    wasActive = session.isActive;
    session.stop();
  });
  document.addEventListener("resume", () => {
    if (wasActive && !session.membership.isInUseElsewhere) start(session);
  });
}
