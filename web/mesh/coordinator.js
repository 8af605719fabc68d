// SPDX-License-Identifier: Apache-2.0
// The coordinator that leads, its transparency log and the log's witnesses.

import { get, reach, readText } from "../api.js";
import { ago, code, count, facts, make, makeTable, note, section, show, state } from "../dom.js";
import { copyable } from "../ui/dialogs.js";

/** Returns why the coordinator accepts no work, or nothing. */
async function readRefusal() {
  const answer = await reach("/readyz");
  return answer.ok ? "" : String((await answer.json()).detail);
}

/** @param {Witness} witness */
function stateOf({ alarm, forgot, up }) {
  if (alarm) return state("failed", "alarm");
  if (forgot && up) return state("failing", "forgot the log");
  return up ? state("online", "cosigning") : state("failing", "not cosigning");
}

/** @type {() => View} */
export function openCoordinator() {
  const [about, log] = [make("div", { class: "panel" }), make("div", { class: "panel" })];
  const [key, alarm] = [make("div"), make("div")];
  /** @type {Column<Witness & {size: number}>[]} */
  const columns = [
    { name: "Witness", kind: "wraps", cell: (each) => each.name },
    { name: "State", cell: stateOf },
    {
      name: "Entries cosigned",
      cell: (each) => `${count(each.cosigned_leaves)} of ${count(each.size)}`,
    },
  ];
  const table = makeTable("Witnesses", columns, (each) => each.name);
  async function refresh() {
    /** @type {[Api.Leader, Api.Health]} */
    const [leader, { version, authority, witnesses = [] }] = await Promise.all([
      get("cluster/leader"),
      get("health"),
    ]);
    const [checkpoint, keys, refusal] = await Promise.all([
      readText("/log/checkpoint"),
      readText("/log/key"),
      readRefusal(),
    ]);
    const [origin, entries, root] = checkpoint.split("\n");
    const size = Number(entries);
    show(about, [leader, version, refusal], () =>
      facts([
        ["State", refusal ? state("failed", "accepts no work") : state("online", "accepts work")],
        ["Why", refusal],
        ["Leader", leader.url],
        ["Took the lead", ago(leader.since)],
        ["Version", version],
        ["Certificate authority", authority && code(authority)],
      ]),
    );
    show(log, [origin, root], () =>
      facts([
        ["Entries", count(size)],
        ["Name", origin],
        ["Root hash", code(root)],
      ]),
    );
    show(key, keys, () => [
      note("Those who verify receipts need the log’s key:"),
      copyable("Key of the log", keys),
    ]);
    show(
      alarm,
      witnesses.some((each) => each.alarm),
      (isRaised) =>
        isRaised &&
        make(
          "p",
          { class: "warning" },
          "A witness has cosigned a larger or different log under this name. Either this server runs on an old copy of its data, another server uses its key, or the witness is wrong.",
        ),
    );
    table.show(
      witnesses.map((each) => ({ ...each, size })),
      "The log has no witnesses, so only this coordinator vouches for its history. The setting “witnesses” adds them.",
    );
  }
  return {
    title: "Coordinator",
    content: [
      about,
      section("Transparency log", log, key),
      section("Witnesses", alarm, table.element),
    ],
    follows: ["task"],
    refresh,
  };
}
