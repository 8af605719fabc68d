// SPDX-License-Identifier: Apache-2.0
// The pending tasks by what they wait for.

import { get, messageOf, statusOf } from "../api.js";
import { ago, make, makeTable, note, plural, section, show } from "../dom.js";
import { viewLink } from "../ui/links.js";

/** @type {Record<Api.PendingReason, string>} */
export const kWaitingFor = {
  eligible_nodes: "a node that can run them",
  quota: "their owner's quota",
  back_off: "their next attempt",
  reservation: "reserved nodes",
  free_slots: "a free node",
  turn: "their turn",
  other_tasks: "other tasks to end",
};

/** @type {Column<Api.WaitingGroup>[]} */
const kColumns = [
  {
    name: "Waiting for",
    kind: "wraps",
    cell: ({ waiting_for: reason }) =>
      reason === "eligible_nodes"
        ? make("strong", { class: "bad" }, kWaitingFor[reason])
        : kWaitingFor[reason],
  },
  {
    name: "Tasks",
    cell: ({ waiting_for, tasks }) => viewLink("tasks", { waiting_for }, plural(tasks, "task")),
  },
  { name: "Oldest began to wait", cell: (group) => ago(group.oldest_since) },
];

/**
 * Creates a section that is hidden while none of the user's tasks wait.
 * @param {Session} session
 */
export function waitingSection({ isAdmin, owner }) {
  const title = isAdmin ? "Waiting tasks" : `Waiting tasks of ${owner}`;
  const table = makeTable(title, kColumns, (group) => group.waiting_for);
  const counted = note();
  const element = section(title, table.element, counted);
  element.hidden = true;
  async function refresh() {
    try {
      /** @type {Api.WaitingTasks} */
      const { reasons, counted_at: time } = await get("tasks/waiting");
      table.show(reasons, "");
      show(counted, time, () => ["Counted ", ago(time), "."]);
      element.hidden = reasons.length === 0;
    } catch (error) {
      // A first count of very many tasks takes a while, and the rest of the view is still right.
      if (statusOf(error) !== 503) throw error;
      table.show([], messageOf(error));
      show(counted, null, () => null);
      element.hidden = false;
    }
  }
  return { element, refresh };
}
