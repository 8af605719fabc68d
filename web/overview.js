// SPDX-License-Identifier: Apache-2.0
// The overview: current load, charts of the last hour, and the newest tasks.

import { get } from "./api.js";
import { chart } from "./chart.js";
import { count, duration, make, roughly, section, show } from "./dom.js";
import { taskTable } from "./tasks.js";

const kSlots = 120;

/**
 * @param {string} name
 * @param {string} value
 * @param {string} [href]
 */
function tile(name, value, href, kind = "") {
  const number = make("strong", { class: kind }, value);
  return href
    ? make("a", { class: "panel tile", href }, number, make("span", {}, name))
    : make("div", { class: "panel tile" }, number, make("span", {}, name));
}

/** @param {Api.Statistics} stats */
function tiles(stats) {
  const offline = stats.total_nodes - stats.healthy_nodes;
  return [
    tile("running", roughly(stats.running_tasks), "#/tasks?status=running"),
    tile("waiting", roughly(stats.pending_tasks), "#/tasks?status=pending"),
    tile("completed", roughly(stats.completed_tasks), "#/tasks?status=completed"),
    tile(
      "failed",
      roughly(stats.failed_tasks),
      "#/tasks?status=failed",
      stats.failed_tasks ? "bad" : "",
    ),
    tile(
      offline ? `of ${count(stats.total_nodes)} nodes online` : "nodes online",
      roughly(stats.healthy_nodes),
      "#/nodes",
    ),
    tile("cores", roughly(stats.total_compute_capacity)),
  ];
}

/** @param {Api.History} history */
function charts({ from, interval_ms, intervals }) {
  const begins = intervals.map((_, i) => Date.parse(from) + i * interval_ms);
  /** @param {keyof Api.History["intervals"][number]} member */
  const of = (member) => intervals.map((each) => each[member]);
  /** @param {"completed" | "failed"} member */
  const sum = (member) => of(member).reduce((a, b) => a + b, 0);
  const common = { slots: kSlots, begins };
  return [
    chart({
      ...common,
      title: "Completed",
      total: `${count(sum("completed"))} in the last hour`,
      write: count,
      series: [{ name: "completed", kind: "good", values: of("completed") }],
    }),
    chart({
      ...common,
      title: "Waited for a node",
      total: `${duration(Math.max(0, ...of("longest_wait_ms")))} at most`,
      write: duration,
      series: [
        { name: "on average", kind: "calm", values: of("mean_wait_ms") },
        { name: "at most", kind: "faint", values: of("longest_wait_ms") },
      ],
    }),
    chart({
      ...common,
      title: "Failed",
      total: `${count(sum("failed"))} in the last hour`,
      write: count,
      series: [{ name: "failed", kind: "bad", values: of("failed") }],
    }),
  ];
}

/**
 * @param {Place} place
 * @returns {View}
 */
export function openOverview({ session }) {
  const numbers = make("div", { class: "tiles" });
  const hour = make("div", { class: "charts" });
  const newest = taskTable("Newest tasks", session);
  return {
    title: "Overview",
    content: [numbers, hour, section("Newest tasks", newest.element)],
    follows: ["task", "node"],
    async refresh() {
      /** @type {[Api.Statistics, Api.History, Api.List<Api.TaskInfo>]} */
      const [stats, history, tasks] = await Promise.all([
        get("cluster/stats"),
        get("cluster/history"),
        get("tasks", { limit: 10 }),
      ]);
      show(numbers, stats, tiles);
      show(hour, history, charts);
      newest.show(tasks.items, "There are no tasks yet.");
    },
  };
}
