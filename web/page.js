// SPDX-License-Identifier: Apache-2.0
// The page's entry point: sign-in, routing between views, and live updates.

import { get, messageOf, statusOf, token } from "./api.js";
import { byId, flatten, make, tellTime } from "./dom.js";
import { openJob, openJobs } from "./learning.js";
import { follow, Refresher } from "./live.js";
import { openNode, openNodes } from "./nodes.js";
import { openOverview } from "./overview.js";
import { openSet, openSets } from "./sets.js";
import { openSubmit } from "./submit.js";
import { openTask } from "./task.js";
import { openTasks } from "./tasks.js";

/** @type {Record<string, (place: Place) => View>} */
const kViews = {
  "": openOverview,
  tasks: (place) => (place.id ? openTask(place) : openTasks(place)),
  sets: (place) => (place.id ? openSet(place) : openSets(place)),
  nodes: (place) => (place.id ? openNode(place) : openNodes(place)),
  learning: (place) => (place.id ? openJob(place) : openJobs(place)),
  submit: openSubmit,
};
const kRefreshMs = 10_000;

/** @type {Session | null} */
let session = null;
/** @type {View | null} */
let view = null;
/** @type {Refresher | null} */
let refresher = null;
/** @type {AbortController | null} */
let listening = null;

// The current errors. `click` lasts until the next view, and `server` until the server responds.
const trouble = { click: "", server: "" };

/**
 * @param {keyof typeof trouble} of
 * @param {string} text
 */
function complain(of, text) {
  trouble[of] = text;
  byId("trouble").textContent = trouble.click || trouble.server;
  byId("trouble").hidden = !byId("trouble").textContent;
}

// --- Signing in

async function signIn() {
  /** @type {Api.WhoAmI} */
  const { role, owner } = await get("whoami");
  if (!["admin", "submitter", "reader"].includes(role)) {
    token.forget();
    throw new Error(`A token of role ${role} cannot use this page.`);
  }
  session = { role, owner, isAdmin: role === "admin", maySubmit: role !== "reader" };
  byId("who").textContent = `${role} of ${owner}`;
  byId("menu").hidden = byId("session").hidden = false;
  listen();
}

function listen() {
  listening?.abort();
  listening = new AbortController();
  if (session) follow(hear, listening.signal);
}

/** @param {string} [why] */
function signOut(why) {
  token.forget();
  session = null;
  view?.close?.();
  listen();
  refresher?.stop();
  byId("menu").hidden = byId("session").hidden = true;
  askForToken(why);
}

function askForToken(why = "") {
  document.title = "Sign in – Ambient VCP";
  complain("click", "");
  complain("server", "");
  const field = make("input", {
    id: "token",
    type: "password",
    autocomplete: "off",
    required: true,
    spellcheck: "false",
  });
  const refusal = make("p", { role: "alert", class: "bad" }, why);
  /** @param {Event} event */
  const submit = async (event) => {
    event.preventDefault();
    token.set(field.value.trim());
    try {
      await signIn();
      open();
    } catch (error) {
      token.forget();
      refusal.textContent =
        statusOf(error) === 401 ? "This token is invalid or expired." : messageOf(error);
      field.select();
    }
  };
  byId("main").replaceChildren(
    make(
      "form",
      { class: "panel signin", submit },
      make("h1", {}, "Sign in"),
      make("label", { for: "token" }, "Token"),
      field,
      make("button", { type: "submit", class: "main" }, "Sign in"),
      refusal,
      make(
        "p",
        { class: "soft" },
        "The administrator’s token is in the file ",
        make("code", {}, "admin.token"),
        " of the server’s data directory; others are created with ",
        make("code", {}, "vcp tokens create"),
        ". It is kept only in this tab, until you close it.",
      ),
    ),
  );
  field.focus();
}

// --- Views

/**
 * @param {Session} session
 * @returns {Place}
 */
function parsePlace(session) {
  const [way, query] = location.hash.replace(/^#\/?/, "").split("?");
  const [name, id = ""] = way.split("/").map(decodeURIComponent);
  return { name, id, query: new URLSearchParams(query), session };
}

function open() {
  if (!session) return;
  const place = parsePlace(session);
  refresher?.stop();
  complain("click", "");
  view?.close?.();
  view = (kViews[place.name] ?? openOverview)(place);
  document.title = `${view.title} – Ambient VCP`;
  byId("main").replaceChildren(make("h1", {}, view.title), ...flatten(view.content));
  for (const link of byId("menu").querySelectorAll("a")) {
    const here = link.hash.split("/")[1] === place.name && link.pathname === "/";
    here ? link.setAttribute("aria-current", "page") : link.removeAttribute("aria-current");
  }
  const shown = view;
  refresher = new Refresher(async () => {
    try {
      await shown.refresh?.();
      if (shown === view) complain("server", "");
    } catch (error) {
      if (shown !== view) return;
      if (statusOf(error) === 401) signOut("The token is no longer valid.");
      else complain("server", messageOf(error));
    }
  });
  refresher.want();
}

/** @param {LiveEvent} event */
function hear({ name }) {
  byId("live").className = name === "lost" ? "lost" : "heard";
  const text = name === "lost" ? "Not connected" : "Live";
  if (byId("live").textContent !== text) byId("live").textContent = text;
  if (name === "begun" || view?.follows?.includes(name)) refresher?.want();
}

// --- Start

window.addEventListener("hashchange", () => {
  if (!session || (location.hash && !location.hash.startsWith("#/"))) return;
  open();
  byId("main").focus();
  scrollTo(0, 0);
});
byId("leave").addEventListener("click", () => signOut());
window.addEventListener("unhandledrejection", ({ reason }) => complain("click", messageOf(reason)));
setInterval(tellTime, 1_000);
setInterval(() => refresher?.want(), kRefreshMs);

// A server without authentication accepts the sign-in without a token.
signIn().then(open, (error) => askForToken(token.get() ? messageOf(error) : ""));
