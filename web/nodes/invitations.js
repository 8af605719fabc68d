// SPDX-License-Identifier: Apache-2.0
// The list of invitations.

import { path, remove } from "../api.js";
import { ago, count, shortId, state, unseen } from "../dom.js";
import { dangerButton } from "../ui/dialogs.js";
import { actionColumn, ownerColumn, pagedList } from "../ui/lists.js";
import { inviteButtons } from "./invite.js";

/** @param {Api.Invitation} invitation */
const nameOf = (invitation) => invitation.name || shortId(invitation.invitation_id);

/** @param {Api.Invitation} invitation */
const revokeButton = (invitation) =>
  dangerButton(["Revoke", unseen(` ${nameOf(invitation)}`)], {
    title: `Revoke ${nameOf(invitation)}`,
    text: "No more nodes can join with it. Those that have joined stay.",
    verb: "Revoke the invitation",
    act: () => remove(path("invitations", invitation.invitation_id)),
  });

/** @type {(place: Place) => View} */
export function openInvitations(place) {
  /** @type {Column<Api.Invitation>[]} */
  const columns = [
    { name: "For", kind: "wraps", cell: nameOf },
    { name: "State", cell: (each) => state(each.status) },
    { name: "Joined", cell: (each) => `${count(each.joined)} of ${count(each.max_nodes)}` },
    ...ownerColumn(place.session),
    { name: "Expires", aside: true, cell: (each) => ago(each.expires_at) },
    actionColumn(revokeButton),
  ];
  return {
    title: "Invitations",
    actions: inviteButtons(place.session),
    follows: ["node"],
    ...pagedList(place, {
      label: "Invitations",
      target: "invitations",
      columns,
      key: (each) => each.invitation_id,
      none: "There are no invitations. An invitation lets a machine join without a token.",
    }),
  };
}
