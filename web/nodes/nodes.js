// SPDX-License-Identifier: Apache-2.0
// Node views: the list with state, health and load, and a node's details.

import { get, path, post, remove } from "../api.js";
import {
  ago,
  count,
  facts,
  level,
  make,
  makeButton,
  makeTable,
  plural,
  section,
  show,
  state,
  unseen,
} from "../dom.js";
import { idOf, readTasks, workColumns } from "../tasks/table.js";
import { distrustButton } from "../trust/distrust.js";
import { dangerButton } from "../ui/dialogs.js";
import { goTo, itemLink, viewLink } from "../ui/links.js";
import { actionColumn, filterForm, pagedList } from "../ui/lists.js";
import { inviteButtons } from "./invite.js";

const kStatuses = ["online", "safe_mode", "draining", "offline"];
const kTypes = ["compute", "gateway", "storage", "validator", "any"];
const kNewestTasks = 10;

/**
 * Returns a node's measurements, unless it is offline and they are out of date.
 * @param {Api.Node} node
 */
const telemetryOf = (node) => (node.status === "offline" ? null : node.telemetry);

/** @param {Api.Node} node */
const stateOf = (node) => [
  state(node.status === "online" && node.telemetry?.paused ? "paused" : node.status),
  node.probation_left > 0 && [" ", state("probation", "on probation")],
];

/** @param {Api.Node} node */
const health = ({ status, health_score: score }) =>
  status !== "offline" && level(score, 100, Math.round(score), score < 40 ? "bad" : "soft");

/** @param {Api.Node} node */
function load({ status, running, leases, threads }) {
  if (status === "offline") return leases > 0 && `${count(leases)} held`;
  return level(running, threads, [
    `${running} of ${threads}`,
    leases > running && `, ${count(leases - running)} queued`,
  ]);
}

/** @param {number | null | undefined} value */
const percent = (value) => value != null && `${Math.round(value)} %`;

/** @param {Api.Node} node */
function drainButton({ node_id: id, status }) {
  const [label, verb] = status === "draining" ? ["Undrain", "undrain"] : ["Drain", "drain"];
  return makeButton([label, unseen(` ${id}`)], () => post(path("nodes", id, verb)));
}

/** @param {string} id */
const removeButton = (id) =>
  dangerButton("Remove", {
    title: `Remove ${id}`,
    text: "Its token is revoked, and its tasks go back into the queue. To let them finish, drain the node first.",
    verb: "Remove the node",
    act: () => remove(path("nodes", id)).then(() => goTo("nodes")),
  });

/** @type {(place: Place) => View} */
export function openNodes(place) {
  const filters = filterForm(place, {
    status: {
      label: "State",
      options: kStatuses,
      names: new Map([["online", "online or paused"]]),
    },
    type: { label: "Type", options: kTypes },
    region: { label: "Region" },
    probation: { label: "On probation", options: ["true"] },
    sort: { label: "Sort by", options: ["health", "load"], placeholder: "name" },
    id: { label: "Open by name" },
  });
  /** @type {Column<Api.Node>[]} */
  const columns = [
    { name: "Node", kind: "wraps", cell: (node) => itemLink("nodes", node.node_id) },
    { name: "State", cell: stateOf },
    { name: "Busy threads", cell: load },
    { name: "Health", aside: true, cell: health },
    {
      name: "Processor",
      aside: true,
      cell: (node) => percent(telemetryOf(node)?.cpu_usage_percent),
    },
    { name: "Region", aside: true, cell: (node) => node.region },
    { name: "Release", aside: true, cell: (node) => node.release },
    { name: "Share", aside: true, cell: (node) => node.share.toFixed(2) },
    { name: "Last seen", aside: true, cell: (node) => ago(node.last_seen) },
  ];
  if (place.session.isAdmin) columns.push(actionColumn(drainButton));
  const none =
    "There are no nodes yet. Tasks wait until an administrator adds a machine or a browser tab.";
  const list = pagedList(place, {
    label: "Nodes",
    target: "nodes",
    columns,
    key: (node) => node.node_id,
    none,
  });
  return {
    ...list,
    title: "Nodes",
    actions: inviteButtons(place.session),
    content: [filters, list.content],
    follows: ["node", "task", "probation"],
  };
}

/** @param {Api.Node} node */
function describe(node) {
  const { capabilities: has, safety_policy: policy } = node;
  const told = telemetryOf(node);
  /** @type {Fact[]} */
  const labels = Object.entries(node.labels).map(([name, value]) => [`Label ${name}`, value]);
  return [
    facts([
      ["State", stateOf(node)],
      ["Why it is paused", told?.paused],
      ["Health", health(node)],
      ["Busy threads", load(node)],
      ["Last seen", ago(node.last_seen)],
      ["Registered", ago(node.registered_at)],
      ["Owner", node.owner],
      ["Region", node.region],
      ["Type", node.node_type],
      ["Release", node.release ?? "not reported"],
    ]),
    section(
      "Work",
      facts([
        ["Results delivered", count(node.completed)],
        ["Failures of the node", count(node.failed)],
        ["Disputed", count(node.disputed)],
        ["Doubted", count(node.doubted)],
        ["Confirmed in a row", count(node.confirmed_in_a_row)],
        ["Last caught", node.caught_at && ago(node.caught_at)],
        [
          "Probation ends after",
          node.probation_left > 0 && plural(node.probation_left, "more confirmed result"),
        ],
        ["Share in draws", node.share.toFixed(2)],
        ["Reputation", node.reputation.toFixed(2)],
      ]),
    ),
    section(
      "Machine",
      facts([
        ["Host", node.host],
        ["Ends", node.ends_at && ago(node.ends_at)],
        ["Cores", count(has.cpu_cores)],
        ["Memory", `${has.memory_gb.toFixed(1)} GB`],
        ["Bandwidth", `${count(has.bandwidth_mbps)} Mbit/s`],
        ["GPU", has.gpu_available ? "yes" : "no"],
        ["Processor", percent(told?.cpu_usage_percent)],
        ["Memory in use", percent(told?.memory_usage_percent)],
        ["Latency", told?.avg_latency_ms != null && `${told.avg_latency_ms.toFixed(1)} ms`],
        [
          "Temperature",
          told?.temperature_c != null &&
            `${Math.round(told.temperature_c)} °C of ${policy.max_temperature_c} °C`,
        ],
        ["Power", told?.power_watts != null && `${Math.round(told.power_watts)} W`],
        ["Sandbox", node.engine && make("span", { title: node.engine }, node.engine.split("/")[0])],
        ["Sandbox rules", node.rules == null ? "none" : `version ${node.rules}`],
        ...labels,
      ]),
    ),
  ];
}

/** @type {(place: Place) => View} */
export function openNode({ id, session }) {
  const about = make("div", { class: "panel" });
  const actions = make("div", { class: "actions" });
  const tasks = makeTable(
    "Newest tasks",
    workColumns(session).filter(({ name }) => name !== "Node"),
    idOf,
  );
  const more = make(
    "p",
    { class: "actions" },
    viewLink("tasks", { node_id: id, status: "running" }, "Its running tasks", "button"),
    viewLink("tasks", { node_id: id }, "All its tasks", "button"),
  );
  async function refresh() {
    /** @type {Api.Node} */
    const node = await get(path("nodes", id));
    show(
      actions,
      node.status,
      () => session.isAdmin && [drainButton(node), distrustButton(id), removeButton(id)],
    );
    show(about, node, describe);
    const page = await readTasks({ node_id: id }, kNewestTasks, 1);
    tasks.show(
      page.items,
      page.next_cursor ? "It ran none of the newest tasks." : "It has no tasks that you can see.",
    );
  }
  return {
    title: `Node ${id}`,
    actions,
    content: [about, section("Newest tasks", tasks.element, more)],
    follows: ["node", "task", "probation"],
    refresh,
  };
}
