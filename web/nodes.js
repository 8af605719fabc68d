// SPDX-License-Identifier: Apache-2.0
// Node views: the list with state, health and load, and a node's details.

import { get, path, post } from "./api.js";
import { ago, count, facts, make, makeButton, makeTable, section, show, state } from "./dom.js";
import { filterForm, pager } from "./lists.js";

const kPage = 50;
const kStatuses = ["online", "safe_mode", "draining", "offline"];
const kTypes = ["compute", "gateway", "storage", "validator", "any"];

/**
 * @param {HTMLElement} bar
 * @param {Content} text
 */
const level = (bar, text) => make("span", { class: "level" }, bar, text);

/** @param {Api.Node} node */
function health({ health_score: score }) {
  const bounds = { min: 0, low: 40, high: 70, max: 100, optimum: 100 };
  return level(
    make("meter", { ...bounds, value: score, "aria-hidden": "true" }),
    Math.round(score),
  );
}

/** @param {Api.Node} node */
function load({ slots, slots_free: free }) {
  const bar = make("progress", { max: slots, value: slots - free, "aria-hidden": "true" });
  return level(bar, `${slots - free} of ${slots}`);
}

/** @param {number | null | undefined} value */
const percent = (value) => value != null && `${Math.round(value)} %`;

/**
 * Creates a button that drains a node or returns it to service, and then calls `then`.
 * @param {Api.Node} node
 * @param {() => Promise<void>} then
 */
function drainButton(node, then) {
  const draining = node.status === "draining";
  const label = [
    draining ? "Accept work" : "Drain",
    make("span", { class: "unseen" }, ` ${node.node_id}`),
  ];
  return makeButton(label, async () => {
    await post(path("nodes", node.node_id, draining ? "undrain" : "drain"));
    await then();
  });
}

/**
 * @param {Place} place
 * @returns {View}
 */
export function openNodes({ query, session }) {
  const filters = filterForm("nodes", query, {
    status: { label: "State", options: kStatuses },
    type: { label: "Type", options: kTypes },
    region: { label: "Region" },
    sort: { label: "Sort by", options: ["health", "load"] },
    id: { label: "Open by id" },
  });
  /** @type {Column<Api.Node>[]} */
  const columns = [
    {
      name: "Node",
      cell: (node) =>
        make("a", { href: `#/nodes/${encodeURIComponent(node.node_id)}` }, node.node_id),
    },
    { name: "State", cell: (node) => state(node.status) },
    { name: "Health", aside: true, cell: health },
    { name: "Tasks", cell: load },
    {
      name: "Processor",
      aside: true,
      cell: (node) => percent(node.telemetry?.cpu_usage_percent) || "",
    },
    { name: "Region", aside: true, cell: (node) => node.region },
    { name: "Last seen", aside: true, cell: (node) => ago(node.last_seen) },
  ];
  if (session.isAdmin)
    columns.push({ name: "Service", cell: (node) => drainButton(node, refresh) });
  const table = makeTable("Nodes", columns, (node) => node.node_id);
  const pages = pager("nodes", query);
  async function refresh() {
    /** @type {Api.List<Api.Node>} */
    const page = await get("nodes", { ...Object.fromEntries(query), limit: kPage });
    table.show(page.items, "No node matches.");
    pages.show(page.next_cursor);
  }
  return {
    title: "Nodes",
    content: [filters, table.element, pages.element],
    follows: ["node", "task"],
    refresh,
  };
}

/** @param {Api.Node} node */
function describe(node) {
  const { capabilities: has, telemetry: told, safety_policy: policy } = node;
  /** @type {Fact[]} */
  const labels = Object.entries(node.labels).map(([name, value]) => [`Label ${name}`, value]);
  return [
    facts([
      ["State", state(node.status)],
      ["Why it is paused", told?.paused],
      ["Health", health(node)],
      ["Tasks", load(node)],
      ["Concurrent runs", String(node.threads)],
      ["Last seen", ago(node.last_seen)],
      ["Registered", ago(node.registered_at)],
      ["Owner", node.owner],
      ["Region", node.region],
      ["Type", node.node_type],
    ]),
    section(
      "Work",
      facts([
        ["Completed", count(node.completed)],
        ["Failed", count(node.failed)],
        ["Disputed", count(node.disputed)],
        ["Doubted", count(node.doubted)],
        ["Confirmed in a row", count(node.confirmed_in_a_row)],
        ["Reputation", node.reputation.toFixed(2)],
      ]),
    ),
    section(
      "Machine",
      facts([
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
        ["Sandbox", make("span", { title: node.engine }, node.engine.split("/")[0])],
        ["Sandbox rules", node.rules == null ? "none" : `version ${node.rules}`],
        ...labels,
      ]),
    ),
  ];
}

/**
 * @param {Place} place
 * @returns {View}
 */
export function openNode({ id, session }) {
  const rest = make("div");
  const actions = make("p", { class: "actions" });
  async function refresh() {
    /** @type {Api.Node} */
    const node = await get(path("nodes", id));
    show(actions, node.status, () => session.isAdmin && drainButton(node, refresh));
    show(rest, node, describe);
  }
  return {
    title: `Node ${id}`,
    content: [make("div", { class: "panel" }, rest, actions)],
    follows: ["node", "task"],
    refresh,
  };
}
