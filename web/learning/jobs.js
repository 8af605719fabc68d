// SPDX-License-Identifier: Apache-2.0
// The list of federated learning jobs.

import { ago, count, level, state } from "../dom.js";
import { itemLink } from "../ui/links.js";
import { filterForm, ownerColumn, pagedList } from "../ui/lists.js";

const kStates = ["waiting", "running", "paused", "completed"];

/** @param {Api.FlJob} job */
export function budget(job) {
  const spent = job.epsilon_spent ?? job.record_epsilon_claimed;
  const most = job.epsilon_budget ?? job.record_privacy?.epsilon;
  if (spent == null) return null;
  const whose = job.record_privacy ? " (claimed)" : "";
  return most == null
    ? spent.toFixed(2)
    : level(spent, most, `${spent.toFixed(2)} of ${most.toFixed(2)}${whose}`);
}

/** @param {Api.FlJob} job */
export const roundsDone = (job) => Math.max(0, job.round - 1);

/** @param {Api.FlJob} job */
export const jobProgress = (job) =>
  level(roundsDone(job), job.rounds, `${count(roundsDone(job))} of ${count(job.rounds)}`, "good");

/** @param {Api.FlJob} job */
export const hasOpenRound = (job) => job.state === "running" || job.state === "paused";

/** @param {Api.FlJob} job */
export const updates = (job) =>
  hasOpenRound(job) && `${job.cohort.accepted} of ${job.cohort.target_clients}`;

/** @type {(place: Place) => View} */
export function openJobs(place) {
  /** @type {Column<Api.FlJob>[]} */
  const columns = [
    { name: "Job", kind: "wraps", cell: (job) => itemLink("learning", job.job_id, job.name) },
    { name: "State", cell: (job) => state(job.state) },
    { name: "Rounds done", cell: jobProgress },
    { name: "Updates this round", aside: true, cell: updates },
    { name: "Privacy spent", aside: true, cell: budget },
    ...ownerColumn(place.session),
    { name: "Last change", aside: true, cell: (job) => ago(job.updated_at) },
  ];
  const none =
    "There are no jobs yet. A job trains a model on data that stays at each site; create one with “vcp fl create” or from Python.";
  const list = pagedList(place, {
    label: "Federated learning jobs",
    target: "fl/jobs",
    columns,
    key: (job) => job.job_id,
    none,
  });
  const filters = filterForm(place, { state: { label: "State", options: kStates } });
  return {
    ...list,
    title: "Federated learning",
    content: [filters, list.content],
    follows: ["round"],
  };
}
