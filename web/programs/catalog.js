// SPDX-License-Identifier: Apache-2.0
// Finds and uploads modules.

import { find, get, path, request, statusOf } from "../api.js";
import { shortHash } from "../dom.js";
import { forgetProgramNames } from "../ui/links.js";

const kListed = 200;

/** @param {Api.Module} module */
export const moduleName = (module) => module.name ?? shortHash(module.module_id);

/** @type {() => Promise<Api.ModuleList>} */
export const listModules = () => get("modules", { limit: kListed });

/**
 * Returns the id of the one module that has this name, hash or start of a hash.
 * @param {string} text
 */
export async function resolveProgram(text) {
  const hash = `sha256:${text.replace(/^sha256:/, "")}`;
  if (/^sha256:[0-9a-f]{64}$/.test(hash)) return hash;
  /** @type {Api.Module | null} */
  const named = await find(path("modules", text));
  if (named) return named.module_id;
  const matches = (await listModules()).items.filter(
    (each) => each.name === text || each.module_id.startsWith(hash),
  );
  const [id, another] = new Set(matches.map((each) => each.module_id));
  return another ? undefined : id;
}

/** @type {(file: File, query?: import("../api.js").Query) => Promise<Api.Module>} */
export async function uploadModule(file, query) {
  const headers = { "Content-Type": file.name.endsWith(".wat") ? "text/wat" : "application/wasm" };
  const answer = await request("POST", "modules", { body: file, headers, query });
  forgetProgramNames();
  return answer.json();
}

/**
 * Uploads a module. If it has no name, it gets its file's, unless that means another program.
 * @param {File} file
 */
export async function uploadAndName(file) {
  const module = await uploadModule(file);
  const name = file.name.replace(/\.\w+$/, "");
  if (module.name || !name || (await find(path("modules", name)))) return module;
  return uploadModule(file, { name }).catch((error) => {
    if ([409, 422].includes(statusOf(error))) return module;
    throw error;
  });
}
