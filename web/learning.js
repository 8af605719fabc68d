// SPDX-License-Identifier: Apache-2.0
// Federated learning views: the job list, and a job's curves and privacy budget.

import { get, path } from "./api.js";
import { curve } from "./chart.js";
import { ago, count, facts, make, makeTable, section, show, state } from "./dom.js";
import { filterForm, ownerColumn, pager } from "./lists.js";

const kPage = 50;
const kStates = ["waiting", "running", "paused", "completed"];
const kPoints = 60; // per curve; a job may have 100,000 rounds, and each needs a request
const kAtOnce = 6;

/** @param {number} value */
const epsilon = (value) => value.toFixed(2);

/** @param {Api.FlJob} job */
function budget(job) {
  if (job.epsilon_spent == null) return "none requested";
  if (job.epsilon_budget == null) return epsilon(job.epsilon_spent);
  const text = `${epsilon(job.epsilon_spent)} of ${epsilon(job.epsilon_budget)}`;
  return make(
    "span",
    { class: "level" },
    make("meter", {
      min: 0,
      max: job.epsilon_budget,
      value: job.epsilon_spent,
      "aria-label": "Privacy budget spent",
    }),
    text,
  );
}

/** @param {Api.FlJob} job */
const done = (job) => Math.max(0, job.round - 1);

/**
 * @param {Place} place
 * @returns {View}
 */
export function openJobs({ query, session }) {
  const filters = filterForm("learning", query, { state: { label: "State", options: kStates } });
  /** @type {Column<Api.FlJob>[]} */
  const columns = [
    { name: "Job", cell: (job) => make("a", { href: `#/learning/${job.job_id}` }, job.name) },
    { name: "State", cell: (job) => state(job.state) },
    { name: "Rounds", cell: (job) => `${count(done(job))} of ${count(job.rounds)}` },
    {
      name: "Clients",
      aside: true,
      cell: (job) => `${job.cohort.accepted} of ${job.cohort.target_clients}`,
    },
    { name: "Privacy spent", aside: true, cell: budget },
    ...ownerColumn(session),
    { name: "Last change", aside: true, cell: (job) => ago(job.updated_at) },
  ];
  const table = makeTable("Federated learning jobs", columns, (job) => job.job_id);
  const pages = pager("learning", query);
  return {
    title: "Federated learning",
    content: [filters, table.element, pages.element],
    follows: ["round"],
    async refresh() {
      /** @type {Api.List<Api.FlJob>} */
      const page = await get("fl/jobs", { ...Object.fromEntries(query), limit: kPage });
      table.show(page.items, "There are no jobs.");
      pages.show(page.next_cursor);
    },
  };
}

/** @param {Api.FlJob} job */
function summary(job) {
  return facts([
    ["State", state(job.state)],
    ["Why", job.reason],
    ["Round", `${count(Math.min(job.round, job.rounds))} of ${count(job.rounds)}`],
    [
      "Clients in this round",
      `${job.cohort.accepted} of ${job.cohort.target_clients}, at least ${job.cohort.min_clients}`,
    ],
    ["Closes", job.closes_at && ago(job.closes_at)],
    ["Privacy spent (ε)", budget(job)],
    ["Rounds within the budget", job.affordable_rounds != null && count(job.affordable_rounds)],
    ["Rule", job.strategy.name],
    [
      "Noise",
      job.privacy && `${job.privacy.mechanism}, × ${job.privacy.noise_multiplier.toPrecision(3)}`,
    ],
    ["Clipped at", job.privacy?.clip.toPrecision(3)],
    ["Owner", job.owner],
    ["Created", ago(job.created_at)],
  ]);
}

/**
 * Returns at most `kPoints` evenly spaced round numbers, including the newest.
 * @param {number} last
 */
function sample(last) {
  const step = Math.max(1, last / kPoints);
  /** @type {Set<number>} */
  const rounds = new Set();
  for (let round = last; round >= 1; round -= step) rounds.add(Math.round(round));
  return [...rounds].reverse();
}

/** @param {Api.FlRound[]} rounds */
function curves(rounds) {
  const names = new Set(rounds.flatMap((round) => Object.keys(round.metrics ?? {})));
  /** @param {(round: Api.FlRound) => number | null | undefined} value */
  const points = (value) =>
    rounds.flatMap((round) => {
      const y = value(round);
      return y == null ? [] : [{ x: round.round, y }];
    });
  const drawn = [...names].map((name) =>
    curve({ title: name, points: points((round) => round.metrics?.[name]) }),
  );
  if (rounds.some((round) => round.epsilon_spent)) {
    drawn.push(
      curve({ title: "privacy spent (ε)", points: points((round) => round.epsilon_spent) }),
    );
  }
  drawn.push(curve({ title: "clients", points: points((round) => round.client_count) }));
  return drawn;
}

/**
 * @param {Place} place
 * @returns {View}
 */
export function openJob({ id }) {
  const heading = make("p", { class: "soft" });
  const main = make("div", { class: "panel" });
  const drawn = make("div", { class: "charts" });
  /** @type {Map<number, Api.FlRound>} */
  const closed = new Map();

  /** @param {number} last */
  async function readRounds(last) {
    const wanted = sample(last);
    const missing = wanted.filter((round) => !closed.has(round));
    while (missing.length) {
      const part = missing.splice(0, kAtOnce);
      /** @type {Api.FlRound[]} */
      const read = await Promise.all(
        part.map((round) => get(path("fl", "jobs", id, "rounds", round))),
      );
      for (const round of read) closed.set(round.round, round);
    }
    return wanted.flatMap((round) => closed.get(round) ?? []);
  }

  return {
    title: "Federated learning",
    content: [heading, main, section("Round by round", drawn)],
    follows: ["round"],
    async refresh() {
      /** @type {Api.FlJob} */
      const job = await get(path("fl", "jobs", id));
      heading.textContent = job.name;
      show(main, job, summary);
      const rounds = await readRounds(done(job));
      show(drawn, rounds, () =>
        rounds.length ? curves(rounds) : make("p", { class: "soft" }, "No round has closed yet."),
      );
    },
  };
}
