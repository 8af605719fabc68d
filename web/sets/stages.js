// SPDX-License-Identifier: Apache-2.0
// Finds the stages of a pipeline: the sets and tasks that wait for each other. A task names only
// its predecessors, so successors are searched among the stages that were submitted later. The
// first task of a set stands for all of them.

import { find, get, path } from "../api.js";
import { hasEnded, idOf, isSet } from "../tasks/table.js";

const kMostStages = 30;
const kSearched = 100;
/** If there is too much newer work to search, later stages are looked for within this time. */
const kNearbyMs = 60_000;

/** @typedef {{work: Work, after: string[]}} Stage */

/**
 * @typedef {object} Pipeline
 * @property {Map<string, Stage>} stages
 * @property {Map<string, string>} retries For a task that was run again, the stage in its place.
 * @property {number[]} times When the stages and their earlier tries were submitted.
 * @property {boolean} isPartial
 */

/** @param {Work} work */
async function predecessorsOf(work) {
  if (!isSet(work)) return work.after ?? [];
  /** @type {Api.TaskList | null} */
  const page = await find(path("sets", work.set_id, "tasks"), { limit: 1, outputs: "false" });
  return page?.items[0]?.after ?? [];
}

/** @type {(id: string) => Promise<Work | null>} */
export const findWork = async (id) => (await find(path("sets", id))) ?? find(path("tasks", id));

/**
 * Adds a stage and all that it waits for. Returns the stage's id, which for a task in a set is
 * that of the set and for a retried task that of its last try, or null if it was deleted or the
 * pipeline is full.
 * @type {(pipeline: Pipeline, budget: {left: number}, id: string, known?: Work) => Promise<string | null>}
 */
async function addStage(pipeline, budget, id, known) {
  if (pipeline.stages.has(id)) return id;
  const retry = pipeline.retries.get(id);
  if (retry) return retry;
  if (budget.left-- <= 0) {
    pipeline.isPartial = true;
    return null;
  }
  const work = known ?? (await findWork(id));
  if (!work) return null;
  if (!isSet(work) && work.set_id) return addStage(pipeline, budget, work.set_id);
  pipeline.times.push(Date.parse(work.created_at));
  const next = !isSet(work) && (work.repaired_as ?? work.retried_as);
  const latest = next && (await addStage(pipeline, budget, next));
  if (latest) {
    pipeline.retries.set(id, latest);
    return latest;
  }
  /** @type {Stage} */
  const stage = { work, after: [] };
  pipeline.stages.set(id, stage);
  for (const named of await predecessorsOf(work)) {
    const earlier = await addStage(pipeline, budget, named);
    if (earlier && earlier !== id && !stage.after.includes(earlier)) stage.after.push(earlier);
  }
  return id;
}

/** @type {(from: number, until?: number) => Promise<Api.TaskList>} */
const stagesBetween = (from, until) =>
  get("tasks", {
    first_of_sets: "true",
    partial: "true",
    created_after: new Date(from - 1).toISOString(),
    created_before: until && new Date(until).toISOString(),
    limit: kSearched,
  });

/** @type {(work: Work) => Promise<Pipeline>} */
export async function findPipeline(work) {
  /** @type {Pipeline} */
  const pipeline = { stages: new Map(), retries: new Map(), times: [], isPartial: false };
  const budget = { left: kMostStages };
  await addStage(pipeline, budget, idOf(work), work);
  const times = [...pipeline.times];
  const { items: later, next_cursor: more } = await stagesBetween(Math.min(...times));
  if (more) {
    pipeline.isPartial = true;
    later.push(...(await stagesBetween(Math.min(...times), Math.max(...times) + kNearbyMs)).items);
  }
  for (const task of later.reverse()) {
    if (!task.after?.some((id) => pipeline.stages.has(id) || pipeline.retries.has(id))) continue;
    await addStage(pipeline, budget, task.set_id ?? task.task_id, task.set_id ? undefined : task);
  }
  return pipeline;
}

/**
 * Reads the stages again that can still change. A set that failed changes when it is retried.
 * @param {Pipeline} pipeline
 */
export async function updateStages({ stages }) {
  const updates = [...stages].map(async ([id, stage]) => {
    const { work } = stage;
    if (isSet(work) ? work.status === "completed" : hasEnded(work)) return;
    stage.work = (await find(path(isSet(work) ? "sets" : "tasks", id))) ?? work;
  });
  await Promise.all(updates);
}
