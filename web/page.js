// SPDX-License-Identifier: Apache-2.0
// The page's entry point: opens the view that the address names, and keeps it up to date.

import { askForToken, hasSignInLink, signIn, signOut, startSession } from "./access/session.js";
import { messageOf, statusOf } from "./api.js";
import { byId, flatten, make, makeButton, tellTime } from "./dom.js";
import { follow, Refresher } from "./live.js";
import { kRoutes, mayOpen, parseAddress } from "./routes.js";
import { closeDialogs } from "./ui/dialogs.js";
import { forgetProgramNames } from "./ui/links.js";
import { setText } from "./ui/redraw.js";

const kRefreshMs = 10_000;
const kConnections = { resting: "Connecting", heard: "Live", lost: "Not connected" };

/** @type {Session | null} */
let session = null;
/** @type {View | null} */
let view = null;
/** @type {Refresher | null} */
let refresher = null;
let listening = new AbortController();
// Counts the views that were closed, so that late responses to them can be ignored.
let closed = 0;

let heardAt = new Date();

// The current errors. `click` lasts until the next view or change, `server` until the server
// responds, and `silence` until its events arrive again.
const trouble = { click: "", server: "", silence: "" };

/**
 * @param {keyof typeof trouble} of
 * @param {string} text
 */
function complain(of, text) {
  trouble[of] = text;
  setText(byId("trouble"), trouble.click || [trouble.server, trouble.silence].join(" ").trim());
  byId("trouble").hidden = !byId("trouble").textContent;
}

/** @param {Session | null} next */
function changeSession(next) {
  session = next;
  closeView();
  forgetProgramNames();
  listening.abort();
  listening = new AbortController();
  showConnection("resting");
  byId("menu").hidden = byId("session").hidden = !session;
  if (!session) return;
  byId("who").textContent = `${session.role} of ${session.owner}`;
  drawMenu(session);
  follow(hear, listening.signal, "events?types=task,node,round,probation");
  openView(session);
}

/** @param {Session} session */
function drawMenu(session) {
  const entries = Object.entries(kRoutes).map(([name, route]) => [
    route.group && make("span", {}, route.group),
    mayOpen(session, route) && make("a", { href: `#/${name}` }, route.label),
  ]);
  byId("menu").replaceChildren(...flatten(entries), make("a", { href: "docs" }, "API"));
}

/** @param {boolean} isOpen Whether narrow screens show the menu. */
function unfoldMenu(isOpen) {
  byId("unfold").setAttribute("aria-expanded", String(isOpen));
  byId("menu").classList.toggle("unfolded", isOpen);
}

function closeView() {
  closed += 1;
  refresher?.stop();
  view?.close?.();
  view = null;
  closeDialogs();
  complain("click", "");
  complain("server", "");
  byId("main").removeAttribute("aria-busy");
}

/** @param {string} title */
function setTitle(title) {
  document.title = `${title} – Ambient VCP`;
  setText(byId("title"), title);
}

/** @type {(title: string, text: string, actions?: Content) => View} */
const notice = (title, text, actions) => ({
  title,
  actions,
  content: make("p", { class: "panel sentence" }, text),
});

/** @type {(session: Session, rename: Place["rename"]) => Promise<() => View>} */
async function loadView(session, rename) {
  const address = parseAddress();
  for (const link of byId("menu").querySelectorAll("a")) {
    link.ariaCurrent = link.hash === `#/${address?.name}` ? "page" : null;
  }
  const load = address && kRoutes[address.name][address.id ? "item" : "list"];
  if (!load) return () => notice("Not found", "Nothing has this address.");
  const route = kRoutes[address.name];
  if (!mayOpen(session, route)) {
    return () => notice(route.label, `A token of role ${session.role} cannot use this view.`);
  }
  try {
    const open = await load();
    return () => open({ ...address, session, rename });
  } catch (error) {
    // Browsers remember a failed import until the page is reloaded.
    const reload = makeButton("Reload", () => location.reload());
    return () => notice(route.label, `This view could not be loaded: ${messageOf(error)}`, reload);
  }
}

/** @param {View} shown */
function draw({ title, actions, content }) {
  const heading = [make("h1", { id: "title" }), make("div", { class: "actions" }, actions)];
  byId("main").replaceChildren(make("div", { class: "heading" }, heading), ...flatten(content));
  setTitle(title);
}

/** @param {Session} session */
async function openView(session) {
  const filter = document.activeElement?.closest(".filters [name]")?.getAttribute("name");
  closeView();
  const turn = closed;
  byId("main").setAttribute("aria-busy", "true");
  byId("main").replaceChildren();
  const open = await loadView(session, (title) => turn === closed && setTitle(title));
  if (turn !== closed) return;
  view = open();
  draw(view);
  scrollTo(0, 0);
  // A change of a filter opens the list anew, which must not take the keyboard away from it.
  ((filter && document.getElementsByName(filter)[0]) || byId("main")).focus({
    preventScroll: true,
  });
  refresher = new Refresher(refreshView);
  refresher.want();
}

async function refreshView() {
  const turn = closed;
  const error = await view?.refresh?.().catch((error) => error);
  if (turn !== closed) return;
  byId("main").removeAttribute("aria-busy");
  if (statusOf(error) === 401) {
    askForToken("The token is no longer valid.");
  } else if (statusOf(error) === 404) {
    closeView();
    draw(notice("Not found", messageOf(error)));
  } else {
    complain("server", error ? messageOf(error) : "");
  }
}

/** @param {keyof typeof kConnections} connection */
function showConnection(connection) {
  byId("live").className = connection;
  setText(byId("live"), kConnections[connection]);
  if (connection !== "lost") heardAt = new Date();
  const warning = `This page has had no live updates since ${heardAt.toLocaleTimeString()}, and may be out of date. If this lasts, reload it.`;
  complain("silence", connection === "lost" ? warning : "");
}

/** @param {LiveEvent} event */
function hear({ name }) {
  if (name === "lost" || name === "resting") showConnection(name);
  if (name === "begun" || name === "heard") showConnection("heard");
  if (name === "begun" || view?.follows?.includes(name)) refresher?.want();
}

window.addEventListener("hashchange", () => {
  if (hasSignInLink()) signIn();
  else if (session) openView(session);
});
window.addEventListener("changed", () => {
  complain("click", "");
  refresher?.hurry();
});
window.addEventListener("unhandledrejection", ({ reason }) => complain("click", messageOf(reason)));
document.querySelector(".skip")?.addEventListener("click", (event) => {
  event.preventDefault(); // The fragment names the view.
  byId("main").focus();
});
byId("leave").addEventListener("click", signOut);
byId("unfold").addEventListener("click", () => unfoldMenu(!byId("menu").matches(".unfolded")));
byId("menu").addEventListener("click", () => unfoldMenu(false));
setInterval(tellTime, 1_000);
setInterval(() => view?.follows?.includes("tick") && refresher?.want(), 2_000);
setInterval(() => refresher?.want(), kRefreshMs);
startSession(changeSession);
