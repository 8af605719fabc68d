// SPDX-License-Identifier: Apache-2.0
// The list of sets.

import { ago, state } from "../dom.js";
import { idColumn } from "../tasks/table.js";
import { itemLink } from "../ui/links.js";
import { ownerColumn, pagedList } from "../ui/lists.js";
import { setName, setProgress, timeLeft } from "./progress.js";

/** @type {(place: Place) => View} */
export function openSets(place) {
  /** @type {Column<Api.Set>[]} */
  const columns = [
    { name: "Set", kind: "wraps", cell: (set) => itemLink("sets", set.set_id, setName(set)) },
    { name: "State", cell: (set) => state(set.status) },
    { name: "Completed", cell: setProgress },
    { name: "Time left", aside: true, cell: timeLeft },
    ...ownerColumn(place.session),
    { name: "Submitted", aside: true, cell: (set) => ago(set.created_at) },
    idColumn,
  ];
  const none =
    "There are no sets yet. A set runs a program many times; create one with “vcp sets submit”.";
  return {
    title: "Sets",
    follows: ["task"],
    ...pagedList(place, { label: "Sets", target: "sets", columns, key: (set) => set.set_id, none }),
  };
}
