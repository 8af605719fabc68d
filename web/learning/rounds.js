// SPDX-License-Identifier: Apache-2.0
// The curves of a learning job, drawn from a sample of its rounds.

import { get, path } from "../api.js";
import { make, note, show } from "../dom.js";
import { curve } from "../ui/chart.js";

const kPoints = 60; // A job may have 100,000 rounds, and each needs a request.
const kAtOnce = 6;
const kMostMetrics = 12;
/** Evaluations arrive after a round has closed, so this many of the newest are read again. */
const kUnsettled = 2;

/**
 * Returns about `kPoints` round numbers at most, with the first and the newest. The step is a power
 * of two, so that the rounds which were read stay in the sample as the job goes on.
 * @param {number} last
 */
function sample(last) {
  const step = 2 ** Math.max(0, Math.ceil(Math.log2(last / kPoints)));
  const rounds = [];
  for (let round = 1; round < last; round += step) rounds.push(round);
  return last > 0 ? [...rounds, last] : [];
}

/** @typedef {Pick<Api.FlRound, "client_count" | "metrics" | "metric_clients">} Figures */

/** @type {(sites: number, isClipped?: boolean) => string} */
export const coverage = (sites, isClipped) =>
  `${sites} ${sites === 1 ? "site" : "sites"}${isClipped ? ", clipped" : ""}`;

/**
 * Returns a metric's means. Those that are clipped or cover fewer sites than others are marked.
 * @param {Api.FlRound[]} rounds
 * @param {(round: Api.FlRound) => Figures | undefined} of
 * @param {string} name
 */
function means(rounds, of, name) {
  const points = rounds.flatMap((each) => {
    const figures = of(each);
    const value = figures?.metrics?.[name];
    if (!figures || typeof value !== "number") return [];
    const known = figures.metric_clients?.[name];
    const sites = known ?? figures.client_count;
    const covers = `${known === undefined ? "at most " : ""}${coverage(sites, each.clipped)}`;
    return [{ round: each.round, value, sites, covers, clipped: each.clipped }];
  });
  const most = Math.max(...points.map((point) => point.sites));
  return points.map((point) => ({ ...point, isMarked: point.clipped || point.sites < most }));
}

/** @param {Api.FlRound[]} rounds */
function curves(rounds) {
  if (rounds.length === 0) return note("No round has closed yet.");
  /** @type {(title: string, of: (round: Api.FlRound) => unknown) => Content} */
  const draw = (title, of) => {
    const points = rounds.flatMap((each) => {
      const value = of(each);
      return typeof value === "number" ? [{ round: each.round, value }] : [];
    });
    return points.length > 0 && curve(title, points);
  };
  /** @type {(phase: string, of: (round: Api.FlRound) => Figures | undefined) => Content} */
  const metrics = (phase, of) => {
    const names = [...new Set(rounds.flatMap((round) => Object.keys(of(round)?.metrics ?? {})))];
    const series = names.slice(0, kMostMetrics).map((name) => means(rounds, of, name));
    return [
      series.map((points, i) => points.length > 0 && curve(`${phase}: ${names[i]}`, points)),
      series.flat().some((point) => point.isMarked) &&
        note("Squares mark values that cover fewer sites than others, or were clipped."),
      names.length > kMostMetrics && note("Save the metrics to see the others."),
    ];
  };
  return [
    metrics("Evaluation", (round) => round.evaluation),
    metrics("Training", (round) => round),
    draw("Privacy spent (ε)", (round) => round.epsilon_spent),
    draw("ε for each record, as the sites claim", (round) => round.record_epsilon_claimed),
    draw("Updates", (round) => round.client_count),
  ];
}

/** @param {string} id */
export function makeCurves(id) {
  const element = make("div", { class: "charts" });
  /** @type {Map<number, Api.FlRound>} */
  let known = new Map();
  let settled = 0;
  /** @param {number} last The newest closed round. */
  async function refresh(last) {
    const wanted = sample(last);
    const missing = wanted.filter((round) => round > settled || !known.has(round));
    while (missing.length > 0) {
      const reads = missing
        .splice(0, kAtOnce)
        .map(async (round) => known.set(round, await get(path("fl", "jobs", id, "rounds", round))));
      await Promise.all(reads);
    }
    settled = last - kUnsettled;
    const rounds = wanted.flatMap((round) => known.get(round) ?? []);
    known = new Map(rounds.map((each) => [each.round, each]));
    show(element, rounds, curves);
  }
  return { element, refresh };
}
