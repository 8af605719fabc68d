// SPDX-License-Identifier: Apache-2.0
// Lists, creates and revokes tokens.

import { get, path, post, remove } from "../api.js";
import { ago, make, makeButton, note, shortId, state, unseen, words } from "../dom.js";
import { encode, hex, sha256 } from "../hashes.js";
import { ask, copyable, dangerButton } from "../ui/dialogs.js";
import { input, kLifetimes, select } from "../ui/forms.js";
import { actionColumn, filterForm, ownerColumn, pagedList } from "../ui/lists.js";

const kRoles = { submitter: "submitter: runs tasks", reader: "reader: only looks" };
const kRolesOfAdmins = {
  ...kRoles,
  join: "join: registers nodes",
  admin: "admin: may do everything",
};
/** Node tokens are left out, because in a large mesh they would hide all others. */
const kListedRoles = [...Object.keys(kRolesOfAdmins), "fl_client"];

const kChoicesOfAdmins = {
  ...kRolesOfAdmins,
  ephemeral: "join: also nodes that come and go, such as batch jobs",
};

const kCheckDigits = 8;

/**
 * Returns a token that carries an authority's fingerprint, as src/client/token.cpp writes it.
 * @type {(secret: string, authority: string) => Promise<string>}
 */
async function withFingerprint(secret, authority) {
  const text = `vcpca_${authority.replace("sha256:", "")}_${secret}`;
  return `${text}_${hex(await sha256(encode(text))).slice(0, kCheckDigits)}`;
}

/** Returns the fingerprint of the mesh's own authority, unless a proxy has removed the TLS. */
async function findAuthority() {
  /** @type {Api.Health} */
  const { authority } = await get("health");
  return location.protocol === "https:" ? authority : undefined;
}

/** @param {Session} session */
function createToken({ isAdmin, owner, expires_at: ownEnd }) {
  const secondsLeft = isAdmin || !ownEnd ? Infinity : (Date.parse(ownEnd) - Date.now()) / 1_000;
  const lifetimes = Object.entries(kLifetimes).filter(([seconds]) => Number(seconds) < secondsLeft);
  const longest = isAdmin ? "until it is revoked" : "as long as the token that you use now";
  ask({
    title: "Create a token",
    fields: [
      input("Name", "name", { maxlength: 256 }, "Who or what will use it."),
      select("Role", "role", isAdmin ? kChoicesOfAdmins : kRoles),
      isAdmin &&
        input(
          "Owner",
          "owner",
          { value: owner, required: true },
          "A new name creates a new owner.",
        ),
      select("Valid for", "seconds", { ...Object.fromEntries(lifetimes), "": longest }, ""),
      !isAdmin &&
        note(
          "It is revoked with your own token. If you signed in with a link, that happens when you sign out.",
        ),
    ],
    verb: "Create",
    async act({ seconds, ...members }) {
      const kind = members.role === "ephemeral" ? { role: "join", ephemeral: true } : {};
      const expires_at = seconds ? new Date(Date.now() + 1_000 * Number(seconds)) : undefined;
      // This comes first, so that its failure cannot lose a token that is shown only once.
      const authority = await findAuthority();
      /** @type {{token: string}} */
      const { token } = await post("tokens", { ...members, ...kind, expires_at });
      return [
        make("p", {}, "Copy the token now. It cannot be shown again."),
        copyable("Token", authority ? await withFingerprint(token, authority) : token),
        authority &&
          note(
            "It carries the fingerprint of the mesh’s authority, so it needs no certificate file.",
          ),
      ];
    },
  });
}

/** @param {Api.Token} token */
const nameOf = (token) =>
  token.name || token.node_id || token.fl?.client_id || shortId(token.token_id);

/** @param {Api.Token} token */
function expiry({ expires_at: end }) {
  if (!end) return "never";
  return Date.parse(end) < Date.now() ? state("expired") : ago(end);
}

/** @type {(token: Api.Token, session: Session) => Content} */
const revokeButton = (token, session) =>
  dangerButton(["Revoke", unseen(` ${nameOf(token)}`)], {
    title: `Revoke ${nameOf(token)}`,
    text: "It stops working at once, and so do the sign-ins, links, webhooks and tokens that depend on it.",
    fields: [
      token.token_id === session.token_id &&
        make("p", { class: "bad" }, "You are signed in with this token."),
      token.role === "admin" &&
        !token.parent_id &&
        make("p", { class: "bad" }, "Make sure that you have another administrator’s token."),
    ],
    verb: "Revoke the token",
    act: () => remove(path("tokens", token.token_id)),
  });

/** @type {(place: Place) => View} */
export function openTokens(place) {
  const { session } = place;
  /** @type {Column<Api.Token>[]} */
  const columns = [
    {
      name: "Name",
      kind: "wraps",
      cell: (token) => [nameOf(token), token.token_id === session.token_id && " (in use here)"],
    },
    { name: "Role", cell: (token) => [words(token.role), token.ephemeral && ", ephemeral"] },
    ...ownerColumn(session),
    { name: "Created", aside: true, cell: (token) => ago(token.created_at) },
    { name: "Expires", cell: expiry },
    actionColumn((token) => revokeButton(token, session)),
  ];
  const list = pagedList(place, {
    label: "Tokens",
    target: "tokens",
    defaults: { role: kListedRoles.join(",") },
    columns,
    key: (token) => token.token_id,
    none: "No tokens have been created with yours.",
  });
  const role = { label: "Role", options: [...kListedRoles, "node"], placeholder: "all but node" };
  return {
    ...list,
    title: "Tokens",
    actions: makeButton("Create a token", () => createToken(session), "main"),
    content: [session.isAdmin && filterForm(place, { role }), list.content],
  };
}
