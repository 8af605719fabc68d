// SPDX-License-Identifier: Apache-2.0
// Finds what an id names. The start of one is enough, because lists show no more.

import { find, get, path, statusOf } from "../api.js";
import { resolveProgram } from "../programs/catalog.js";

const kListed = 200;

/** @param {string} text */
export const looksLikeId = (text) => /^[0-9a-f]{8}(-[0-9a-f-]*)?$/i.test(text);

/**
 * Reads a task or a set. Fails as the task's request did, unless the id begins those of several sets.
 * @type {(id: string) => Promise<Work>}
 */
export async function readByShortId(id) {
  try {
    return await get(path("tasks", id));
  } catch (error) {
    if (statusOf(error) !== 404 || isAmbiguous(error)) throw error;
    /** @type {Promise<Api.Set>} */
    const set = get(path("sets", id));
    return set.catch((other) => Promise.reject(isAmbiguous(other) ? other : error));
  }
}

/** @param {unknown} error */
export const isAmbiguous = (error) => error instanceof Error && error.cause === "ambiguous_id";

/**
 * Returns the view of the one program, circuit or learning job whose id begins like this.
 * @type {(start: string) => Promise<string | null>}
 */
export async function findOtherView(start) {
  if (!/^(sha256:)?[0-9a-f-]{8,}$/.test(start)) return null;
  /** @type {[string | undefined, ListPage<{circuit_id: string}> | null, ListPage<{job_id: string}> | null]} */
  const [program, circuits, jobs] = await Promise.all([
    resolveProgram(start).catch(() => undefined),
    find("circuits", { limit: kListed }),
    find("fl/jobs", { limit: kListed }),
  ]);
  const [only, another] = [
    ...(circuits?.items ?? []).map((each) => ["circuits", each.circuit_id]),
    ...(jobs?.items ?? []).map((each) => ["learning", each.job_id]),
  ].filter(([, id]) => id.startsWith(start) || id.startsWith(`sha256:${start}`));
  if (only) return another ? null : path(...only);
  return program ? path("programs", program) : null;
}
