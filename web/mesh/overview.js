// SPDX-License-Identifier: Apache-2.0
// The overview: current load, waiting tasks, charts of recent activity, and the newest tasks.

import { get } from "../api.js";
import { count, duration, make, makeTable, note, plural, roughly, section, show } from "../dom.js";
import { idOf, readWork, workColumns } from "../tasks/table.js";
import { waitingSection } from "../tasks/waiting.js";
import { barChart } from "../ui/chart.js";
import { viewLink } from "../ui/links.js";

const kRangesInHours = [1, 6, 24];
const kNewest = 10;
/** With this many tasks, a user no longer needs the first steps. */
const kPractisedTasks = 3;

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
const workingNodes = (stats) => stats.healthy_nodes - stats.paused_nodes;

/** @param {Api.Statistics} stats */
function tiles(stats) {
  const paused = stats.paused_nodes > 0 ? `, ${count(stats.paused_nodes)} paused` : "";
  return [
    tile("running", roughly(stats.running_tasks), "#/tasks?status=running"),
    tile("waiting", roughly(stats.pending_tasks), "#/tasks?status=pending"),
    tile("completed", roughly(stats.completed_tasks), "#/tasks?status=completed"),
    tile("failed", roughly(stats.failed_tasks), "#/dead", stats.failed_tasks ? "bad" : ""),
    tile(
      `of ${plural(stats.total_nodes, "node")} online${paused}`,
      roughly(workingNodes(stats)),
      "#/nodes",
    ),
    tile(
      stats.total_compute_capacity === 1 ? "core" : "cores",
      roughly(stats.total_compute_capacity),
    ),
  ];
}

/** @param {number} nodes */
const probationWarning = (nodes) => [
  viewLink("nodes", { probation: "true" }, plural(nodes, "node")),
  nodes === 1 ? " is" : " are",
  " on probation after a wrong result. See the ",
  viewLink("suspect", {}, "suspect results"),
  ".",
];

/** @type {(history: Api.History, hours: number) => number} */
const slotsOf = (history, hours) => (hours * 3_600_000) / history.interval_ms;

/** @type {(history: Api.History, hours: number) => Content} */
function charts(history, hours) {
  const { from, interval_ms: intervalMs, intervals } = history;
  /** @param {keyof Api.History["intervals"][number]} member */
  const of = (member) => intervals.map((each) => each[member]);
  const common = { from: Date.parse(from), intervalMs, slots: slotsOf(history, hours) };
  /** @type {(title: string, name: "completed" | "failed", kind: string) => Content} */
  const counts = (title, name, kind) =>
    barChart({
      ...common,
      title,
      summary: plural(
        of(name).reduce((a, b) => a + b, 0),
        "task",
      ),
      write: count,
      series: [{ name, kind, values: of(name) }],
    });
  return [
    counts("Completed", "completed", "good"),
    barChart({
      ...common,
      title: "Started after a wait of",
      summary: `${duration(Math.max(0, ...of("longest_wait_ms")))} at most`,
      write: duration,
      series: [
        { name: "at most", kind: "faint", values: of("longest_wait_ms") },
        { name: "on average", kind: "calm", values: of("mean_wait_ms") },
      ],
    }),
    counts("Failed", "failed", "bad"),
  ];
}

/**
 * Says what the figures cover, where a reader would assume otherwise.
 * @type {(session: Session, history: Api.History, hours: number) => string}
 */
function coverage({ isAdmin, owner }, history, hours) {
  const isPartial = history.intervals.length < slotsOf(history, hours);
  const start = new Date(history.from).toLocaleTimeString([], { timeStyle: "short" });
  return [
    !isAdmin && `These figures cover all owners. The lists show only the tasks of ${owner}.`,
    isPartial &&
      `The charts have no data before ${start}; a restart of the coordinator clears them.`,
  ]
    .filter(Boolean)
    .join(" ");
}

/** @param {number} chosen */
function rangeLinks(chosen) {
  const links = kRangesInHours.map((hours) => {
    const link = viewLink("", { hours: String(hours) }, plural(hours, "hour"), "button");
    link.ariaCurrent = hours === chosen ? "true" : null;
    return link;
  });
  return make("nav", { class: "actions", "aria-label": "Range of the charts" }, links);
}

/** @type {(place: Place) => View} */
export function openOverview({ session, query }) {
  const hours = kRangesInHours.find((each) => String(each) === query.get("hours")) ?? 1;
  const ranges = rangeLinks(hours);
  const alarm = make(
    "p",
    { class: "warning", hidden: true },
    "A witness of the log has raised ",
    viewLink("coordinator", {}, "an alarm"),
    ".",
  );
  const caught = make("p", { class: "warning", hidden: true });
  const steps = make("div", { class: "steps" });
  const numbers = make("div", { class: "tiles" });
  const waiting = waitingSection(session);
  const activity = make("div", { class: "charts" });
  const covered = note();
  const newest = makeTable("Newest tasks", workColumns(session), idOf);
  return {
    title: "Overview",
    actions: ranges,
    content: [
      alarm,
      caught,
      steps,
      numbers,
      waiting.element,
      activity,
      covered,
      section("Newest tasks", newest.element),
    ],
    follows: ["task", "node", "probation"],
    async refresh() {
      /** @type {[Api.Statistics, Api.History, Api.Health, ListPage<Work>]} */
      const [stats, history, health, work] = await Promise.all([
        get("cluster/stats"),
        get("cluster/history", { hours }),
        get("health"),
        readWork({}, kNewest),
      ]);
      alarm.hidden = !health.witnesses?.some((witness) => witness.alarm);
      caught.hidden = stats.nodes_on_probation === 0;
      show(caught, stats.nodes_on_probation, probationWarning);
      ranges.hidden = activity.hidden = covered.hidden = stats.total_tasks === 0;
      show(numbers, stats, tiles);
      show(activity, history, () => charts(history, hours));
      show(covered, coverage(session, history, hours), (text) => text);
      newest.show(work.items, "There are no tasks yet.");
      const hasNodes = workingNodes(stats) > 0;
      steps.hidden = hasNodes && work.items.length > 0 && stats.total_tasks >= kPractisedTasks;
      if (!steps.hidden) {
        const { firstSteps } = await import("./first_steps.js");
        show(steps, hasNodes, () => firstSteps(session, hasNodes));
      }
      await waiting.refresh();
    },
  };
}
