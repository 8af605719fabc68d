// SPDX-License-Identifier: Apache-2.0
// Adds a machine or a browser tab to the mesh.

import { get, kAddress, path, post, remove } from "../api.js";
import { ago, code, make, makeButton, note, plural } from "../dom.js";
import { ask, copyable, inform } from "../ui/dialogs.js";
import { checkbox, input, kLifetimes, numberInput, row, select } from "../ui/forms.js";

/** @param {string} url */
const isLoopback = (url) =>
  /^(localhost|\[::1\]|0\.0\.0\.0|127\.[\d.]+)$/.test(new URL(url).hostname);

/** @param {string} url */
function addressWarning(url) {
  if (!isLoopback(url) && url.startsWith("https:")) return null;
  const problem = isLoopback(url)
    ? `No other machine can reach ${url}, so this works only on the coordinator’s own.`
    : `${url} has no TLS, so anyone on the network can read the invitation and all tasks.`;
  return make(
    "p",
    { class: "warning" },
    problem,
    " Start the coordinator with ",
    code(`--auto-tls --listen 0.0.0.0:${new URL(url).port || 8080}`),
    ", or give the https address of its proxy.",
  );
}

/** @param {import("../ui/forms.js").Values} values */
async function invite({ url, name, inviter, owner, nodes, seconds, service }) {
  /** @type {Api.Invitation} */
  const invitation = await post("invitations", {
    url,
    name,
    inviter,
    owner: owner || undefined,
    service: Boolean(service),
    max_nodes: Number(nodes),
    valid_for_sec: Number(seconds),
  });
  return [
    addressWarning(url),
    make("p", {}, "Paste this line into a terminal on a Linux machine:"),
    invitation.command && copyable("Command", invitation.command),
    invitation.link && [
      make("p", {}, "Or open this link in a browser, on any system:"),
      copyable("Link", invitation.link),
    ],
    note(
      `The invitation admits ${plural(invitation.max_nodes, "node")} and expires `,
      ago(invitation.expires_at),
      ". It cannot be shown again.",
    ),
  ];
}

async function addMachine() {
  /** @type {{urls: string[]}} */
  const { urls } = await get("installer");
  // The page's own address is known to work, but loopback is of no use to another machine.
  const url = (isLoopback(kAddress) && urls[0]) || kAddress;
  ask({
    title: "Add a machine",
    text: "You get a line to paste on a Linux machine, and a link for browsers.",
    fields: [
      row(
        input("Whom it is for", "name", { maxlength: 256 }),
        input("Who is asking", "inviter", { maxlength: 256 }),
      ),
      row(
        numberInput("Machines", "nodes", { value: 1, max: 100_000 }),
        select("Valid for", "seconds", kLifetimes, "86400"),
      ),
      input(
        "Address",
        "url",
        { type: "url", required: true, value: url },
        "Where the machine reaches this coordinator.",
      ),
      input("Owner of the nodes", "owner", { placeholder: "a new owner" }),
      checkbox("Install a service that keeps running", "service"),
    ],
    verb: "Invite",
    act: invite,
  });
}

/** @param {Session} session */
async function addTab({ owner }) {
  /** @type {Api.Invitation} */
  const invitation = await post("invitations", {
    name: "A browser tab",
    owner,
    valid_for_sec: 3_600,
  });
  if (!invitation.link) {
    await remove(path("invitations", invitation.invitation_id));
    throw new Error("Tabs cannot join, because this vcpd was built without their sandbox.");
  }
  // Without noopener, the tab that runs other people's programs would get a copy of the token.
  const link = make(
    "a",
    { href: `join#${invitation.secret}`, target: "_blank", rel: "noopener" },
    "open it yourself",
  );
  inform(
    "Add a browser tab",
    make(
      "p",
      {},
      "Press Start in the new tab, and leave it open. If no tab has appeared, ",
      link,
      ".",
    ),
  );
  link.click();
}

/** @param {Session} session */
export const inviteButtons = (session) =>
  session.isAdmin && [
    makeButton("Add a machine", addMachine, "main"),
    makeButton("Add a browser tab", () => addTab(session)),
  ];
