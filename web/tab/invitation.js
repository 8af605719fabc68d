// SPDX-License-Identifier: Apache-2.0
// Reads the invitation in a link, and redeems it. Every error says what the visitor can do.
import { Problem, readJson, request, statusOf, withAdvice } from "./requests.js";

const PREFIX = "vcp_invite_";
const DIGITS = 32;
const TOLERATED_CLOCK_ERROR_MS = 86_400_000;
const ASK_AGAIN = "Ask the sender for a new link.";

/**
 * Returns the secret in a link's fragment, or throws.
 * @param {string} fragment
 */
export function secretOf(fragment) {
  // Mail and chat programs add the punctuation that follows a link to it.
  const text = fragment.replace(/^#/, "").replace(/([.,;:!?)\]]|%3E|%22|%20)+$/i, "");
  if (new RegExp(`^${PREFIX}[0-9a-f]{${DIGITS}}$`).test(text)) return text;
  const isCutOff = PREFIX.startsWith(text) || new RegExp(`^${PREFIX}[0-9a-f]*$`).test(text);
  const flaw = isCutOff && text.length < PREFIX.length + DIGITS ? "cut off" : "damaged";
  throw new Error(
    `This link is ${flaw}. Copy all of it again: it ends with #${PREFIX} and ${DIGITS} letters ` +
      "and digits.",
  );
}

/**
 * Returns the nearest valid name to what the visitor has typed, or "" if nothing of it is usable.
 * @param {string} typed
 */
export function nodeNameOf(typed) {
  const plain = typed.normalize("NFD").replace(/[\p{Mark}'’]/gu, "");
  return (plain.match(/[\w-]+/g) ?? []).join("-");
}

/**
 * Returns the terms of an invitation without using it, or undefined if the mesh does not know it.
 * @param {string} secret
 * @returns {Promise<Terms | undefined>}
 */
export async function inspect(secret) {
  try {
    return readJson(await request("POST", "invitations/inspect", { json: { secret } }));
  } catch (error) {
    if (statusOf(error) === 404) return undefined;
    throw error;
  }
}

/**
 * Returns why nobody can join with an invitation, or "". The coordinator's clock decides.
 * @param {Terms | undefined} terms
 */
export function obstacleOf(terms) {
  if (!terms) {
    return `This invitation was revoked, expired long ago, or is for another mesh. ${ASK_AGAIN}`;
  }
  if (terms.status === "expired") {
    return `This invitation expired on ${timeText(terms.expires_at)}. ${ASK_AGAIN}`;
  }
  if (terms.status === "open") return "";
  return (
    "This invitation is used up. If you joined with it, open it in the browser that you used " +
    "then. Otherwise, ask the sender for a new link."
  );
}

/**
 * Returns a warning if this device's clock is far off, or "".
 * @param {Terms | undefined} terms
 */
export function clockWarningOf(terms) {
  const errorMs = terms ? Math.abs(Date.now() - Date.parse(terms.timestamp)) : 0;
  if (!terms || errorMs <= TOLERATED_CLOCK_ERROR_MS) return "";
  return (
    `This device’s clock shows ${timeText(Date.now())}, and the coordinator’s ` +
    `${timeText(terms.timestamp)}. You can still start. Correct the clock that is wrong, or the ` +
    "browser may refuse the coordinator’s certificate."
  );
}

/**
 * Gives the membership a token. If this fails, the invitation is unused or will not count again.
 * @param {import("./membership.js").Membership} membership
 * @param {string} name
 * @param {Registration} registration
 */
export async function redeem(membership, name, registration) {
  membership.save({ name });
  const json = { ...registration, secret: membership.record.secret, node_id: name, leaving: true };
  try {
    const options = { json, idempotencyKey: membership.key };
    const node = readJson(await request("POST", "invitations/redeem", options));
    membership.save({ token: node.node_token });
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    if (!error.isTransient) membership.forget();
    throw new Error(withAdvice(adviceOn(error, name), error));
  }
}

/**
 * @param {Problem} problem
 * @param {string} name
 */
function adviceOn({ isTransient, status, message }, name) {
  if (isTransient) {
    return `Joining failed, because ${message}. Press Start again; that is not another use of the invitation.`;
  }
  if (status !== 409) return `Joining failed: ${message}.`;
  return `The mesh already has a node named ${name}. Choose another name. The invitation was not used.`;
}

/** @param {string | number} time */
function timeText(time) {
  return new Date(time).toLocaleString("en", { dateStyle: "long", timeStyle: "short" });
}
