// SPDX-License-Identifier: Apache-2.0
// The view of a learning job: its state, the sites that it waits for, its curves and its model.

import { download, get, path, post, remove } from "../api.js";
import {
  ago,
  code,
  count,
  facts,
  make,
  makeButton,
  note,
  saveBlob,
  section,
  show,
  state,
} from "../dom.js";
import { significant } from "../ui/chart.js";
import { ask, copyable, dangerButton } from "../ui/dialogs.js";
import { numberInput } from "../ui/forms.js";
import { goTo, itemLink } from "../ui/links.js";
import { pagedList } from "../ui/lists.js";
import { budget, hasOpenRound, jobProgress, roundsDone, updates } from "./jobs.js";
import { coverage, makeCurves } from "./rounds.js";

/** @param {Api.FlJob} job */
function bestModel({ keep_best: rule, best }) {
  if (!rule) return null;
  if (!best) return `no evaluation has ${rule.metric} yet`;
  const covers = coverage(best.client_count, best.clipped);
  return `${rule.metric} ${significant(best.value)} in round ${best.round} (${covers})`;
}

/** @param {Api.FlJob} job */
const summary = (job) => [
  facts([
    ["State", state(job.state)],
    ["Why", job.state === "waiting" ? "it has no first model yet" : job.reason],
    ["Warnings", job.warnings.join(". ")],
    ["Rounds done", jobProgress(job)],
    ["Best model", bestModel(job)],
    ["Later rounds not compared with it", job.best && count(job.best.rounds_not_compared)],
    [
      `Updates in round ${job.round}`,
      hasOpenRound(job) && `${updates(job)}, at least ${job.cohort.min_clients}`,
    ],
    ["Closes", job.closes_at && ago(job.closes_at)],
    ["Privacy spent (ε)", budget(job)],
    [
      "Protects",
      job.record_privacy && `each record, at δ = ${job.record_privacy.delta}, as the sites claim`,
    ],
    ["Rounds within the budget", job.affordable_rounds != null && count(job.affordable_rounds)],
    ["Rule", job.strategy.name],
    ["Secure aggregation", job.secure && "yes"],
    [
      "Noise",
      job.privacy && `${job.privacy.mechanism}, × ${job.privacy.noise_multiplier?.toPrecision(3)}`,
    ],
    ["Clipped at", (job.privacy ?? job.record_privacy)?.clip?.toPrecision(3)],
    ["Owner", job.owner],
    ["Created", ago(job.created_at)],
  ]),
  job.waiting_for.length > 0 &&
    make(
      "p",
      { class: job.state === "paused" && "warning" },
      `Round ${job.round} has no update from `,
      make("strong", {}, job.waiting_for.join(", ")),
      ".",
    ),
  job.privacy && !job.secure && note("A private job does not reveal which sites take part."),
];

/** @type {(job: Api.FlJob, target: string) => Content} */
function changes(job, target) {
  const extend = () =>
    ask({
      title: `Extend ${job.name}`,
      text: "Training continues from the newest model. Sites that have left must join again.",
      fields: numberInput("Rounds in total", "rounds", { min: job.rounds, value: job.rounds + 1 }),
      verb: "Extend the job",
      act: ({ rounds }) => post(`${target}/extend`, { rounds: Number(rounds) }),
    });
  return [
    job.state === "paused" && makeButton("Resume", () => post(`${target}/resume`), "main"),
    job.state === "running" && makeButton("Pause", () => post(`${target}/pause`)),
    job.round > 0 && !job.secure && !job.record_privacy && makeButton("Extend", extend),
    hasOpenRound(job)
      ? dangerButton("Stop", {
          title: `Stop ${job.name}`,
          text: "The job completes with its newest model, and its sites leave.",
          verb: "Stop the job",
          act: () => post(`${target}/stop`),
        })
      : dangerButton("Delete", {
          title: `Delete ${job.name}`,
          text: "This deletes the job with its models and metrics.",
          verb: "Delete the job",
          act: () => remove(target).then(() => goTo("learning")),
        }),
  ];
}

/** @type {(job: Api.FlJob, target: string) => Content} */
function downloads(job, target) {
  /** @type {(what: string, extension: string, part?: string) => Content} */
  const saveButton = (what, extension, part = what) =>
    makeButton(`Save the ${what}`, async () =>
      saveBlob(await download(`${target}/${part}`), `${job.name}.${extension}`),
    );
  return [
    job.round > 0 && saveButton("model", "safetensors"),
    job.best && saveButton("best model", "best.safetensors", "model?best=true"),
    job.round > 1 && !job.privacy && !job.record_privacy && saveButton("metrics", "csv"),
  ];
}

/** @type {Column<Api.FlSite>[]} */
const kSiteColumns = [
  {
    name: "Site",
    kind: "wraps",
    cell: (site) => (site.node ? itemLink("nodes", site.client_id) : site.client_id),
  },
  { name: "Announced", cell: (site) => (site.announced ? state("online", "yes") : "no") },
  { name: "Rounds drawn", aside: true, cell: (site) => count(site.rounds_drawn) },
  { name: "Rounds counted", cell: (site) => count(site.rounds_counted) },
  { name: "Last round", cell: (site) => site.last_counted ?? "none" },
];

/** @type {(place: Place) => View} */
export function openJob(place) {
  const { id, session } = place;
  const target = path("fl", "jobs", id);
  const about = make("div", { class: "panel" });
  const actions = make("div", { class: "actions" });
  const rest = make("div");
  const curves = makeCurves(id);
  const sites = pagedList(place, {
    label: "Sites",
    target: `${target}/clients`,
    columns: kSiteColumns,
    key: (site) => `${site.node} ${site.client_id}`,
    none: "No site has taken part yet.",
  });
  return {
    title: "Federated learning",
    actions,
    content: [
      note("Learning job ", code(id)),
      about,
      section("Round by round", curves.element),
      rest,
    ],
    follows: ["round"],
    async refresh() {
      /** @type {Api.FlJob} */
      const job = await get(target);
      place.rename(job.name);
      show(about, job, summary);
      show(actions, [job.state, job.rounds, job.round > 1, Boolean(job.best)], () => [
        downloads(job, target),
        session.maySubmit && changes(job, target),
      ]);
      show(rest, Boolean(job.receipt_id), (hasReceipts) => [
        !job.privacy && section("Sites", sites.content),
        hasReceipts &&
          section(
            "Receipts",
            note("To check the receipts of the rounds on your own machine:"),
            copyable("Command", `vcp fl audit ${job.job_id} --receipts-only`),
          ),
      ]);
      await Promise.all([curves.refresh(roundsDone(job)), job.privacy || sites.refresh()]);
    },
  };
}
