// SPDX-License-Identifier: Apache-2.0
// Owners, with their usage and their quotas.

import { bytes, code, count, level, note, plural } from "../dom.js";
import { viewLink, withCommas } from "../ui/links.js";
import { pagedList } from "../ui/lists.js";

/** @type {(used: number, most: number | null, write: (value: number) => string) => Content} */
function usage(used, most, write) {
  if (most === null) return write(used);
  const isFull = used >= most;
  return level(
    used,
    most,
    `${write(used)} of ${write(most)}${isFull ? ", full" : ""}`,
    isFull ? "bad" : "calm",
  );
}

/** @param {Api.Usage} owner */
function quotas({ max_running: running, max_pending: pending, max_fl_jobs: jobs, ...rest }) {
  const limits = [
    running !== null && `${count(running)} running`,
    pending !== null && `${count(pending)} waiting`,
    jobs !== null && plural(jobs, "learning job"),
    rest.max_priority !== undefined && `priority ${rest.max_priority}`,
  ];
  return withCommas(limits.filter(Boolean)) || "no limits";
}

/** @type {(place: Place) => View} */
export function openOwners(place) {
  const { isAdmin } = place.session;
  /** @type {Column<Api.Usage>[]} */
  const columns = [
    {
      name: "Owner",
      kind: "wraps",
      cell: ({ owner }) => viewLink("tasks", isAdmin ? { owner } : {}, owner),
    },
    { name: "Storage", cell: (each) => usage(each.stored_bytes, each.max_stored_bytes, bytes) },
    { name: "Objects", aside: true, cell: (each) => usage(each.objects, each.max_objects, count) },
    { name: "Active tasks", cell: (each) => count(each.active_tasks) },
    { name: "At most", cell: quotas },
    { name: "Weight", aside: true, cell: (each) => each.weight },
  ];
  const list = pagedList(place, {
    label: "Owners",
    target: "usage",
    defaults: isAdmin ? { all: "true" } : {},
    columns,
    key: (each) => each.owner,
    none: "There are no owners.",
  });
  const about = note(
    "Owners share the nodes in proportion to their weights. Quotas are settings of the coordinator, such as ",
    code('owners = ["research:weight=4,max_stored_mb=50000"]'),
    ".",
  );
  return { ...list, title: "Owners", content: [about, list.content] };
}
