// SPDX-License-Identifier: Apache-2.0
// Signs in with a token, with a link that works once, or through the tab that opened this one.

import { get, messageOf, ownName, post, request, statusOf, token } from "../api.js";
import { byId, code, make, note } from "../dom.js";
import { input, makeForm } from "../ui/forms.js";

const kLinkPrefix = "#sign-in=";
const kOfferMs = 30_000;

const tabs = new BroadcastChannel(ownName("vcp.session"));
/** @type {(session: Session | null) => void} */
let announce = () => {};
/**
 * The links that the user has just opened in new tabs, each of which may ask for the token once.
 * No other tab gets it, in particular not one that runs tasks as a node.
 * @type {Set<string>}
 */
const offers = new Set();

export const hasSignInLink = () => location.hash.startsWith(kLinkPrefix);

async function enter() {
  /** @type {Api.WhoAmI} */
  const who = await get("whoami");
  if (!["admin", "submitter", "reader"].includes(who.role)) {
    throw new Error(`A token of role ${who.role} cannot use this page.`);
  }
  announce({ ...who, isAdmin: who.role === "admin", maySubmit: who.role !== "reader" });
}

async function redeemLink() {
  const secret = location.hash.slice(kLinkPrefix.length);
  history.replaceState(null, "", "#/");
  const earlier = token.get();
  token.forget();
  try {
    /** @type {{token: string}} */
    const redeemed = await post("sign-ins/redeem", { secret });
    token.set(redeemed.token);
  } catch (error) {
    if (!earlier) throw error;
    token.set(earlier); // Opening a used link again does not end the session that it began.
  }
}

/** Signs in without asking, if possible. A server without authentication needs no token. */
export async function signIn() {
  const hadCredentials = hasSignInLink() || token.get();
  try {
    if (hasSignInLink()) await redeemLink();
    await enter();
  } catch (error) {
    askForToken(hadCredentials ? messageOf(error) : "");
    if (!hadCredentials) tabs.postMessage({ asks: location.href });
  }
}

export async function signOut() {
  const revoked = request("POST", "sign-out");
  token.forget();
  tabs.postMessage({ hasSignedOut: true });
  askForToken();
  await revoked;
}

export function askForToken(why = "") {
  announce(null);
  document.title = "Sign in – Ambient VCP";
  const field = input("Token", "token", { type: "password", required: true });
  const form = makeForm(field, "Sign in", async (values) => {
    token.set(values.token.trim());
    await enter().catch((error) => {
      token.forget();
      field.querySelector("input")?.select();
      throw statusOf(error) === 401 ? new Error("This token is invalid or expired.") : error;
    });
  });
  form.querySelector("[role=alert]")?.append(why);
  const help = note(
    "Or run ",
    code("vcp open"),
    ", which prints a link that signs you in. The administrator’s token is in the file ",
    code("admin.token"),
    " of the server’s data directory. A token is kept only until you close the tab.",
  );
  const replay = note(
    "To check a folder of exported results, you need no token, only ",
    make("a", { href: "vcp-replay.html", download: true }, "the replay page"),
    ".",
  );
  byId("main").replaceChildren(
    make("div", { class: "panel signin" }, make("h1", {}, "Sign in"), form, help, replay),
  );
  field.focus();
}

/** @param {MouseEvent} event */
function offerSession({ target, type, ctrlKey, metaKey, shiftKey }) {
  if (type === "click" && !ctrlKey && !metaKey && !shiftKey) return;
  const link = target instanceof Element ? target.closest("a") : null;
  if (!link?.getAttribute("href")?.startsWith("#/")) return;
  offers.add(link.href);
  setTimeout(() => offers.delete(link.href), kOfferMs);
}

/** @param {MessageEvent} message */
function hearTab({ data }) {
  if (data.hasSignedOut && token.get()) {
    token.forget();
    askForToken();
  } else if (offers.delete(data.asks) && token.get()) {
    tabs.postMessage({ answers: data.asks, token: token.get() });
  } else if (data.answers === location.href && !token.get()) {
    token.set(data.token);
    signIn();
  }
}

/** @param {typeof announce} changed Called after signing in or out. */
export function startSession(changed) {
  announce = changed;
  tabs.addEventListener("message", hearTab);
  document.addEventListener("click", offerSession);
  document.addEventListener("auxclick", offerSession);
  document.addEventListener("contextmenu", offerSession);
  signIn();
}
