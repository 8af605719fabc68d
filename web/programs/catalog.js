// SPDX-License-Identifier: Apache-2.0
// Finds and uploads modules.

import { find, get, path, request, statusOf } from "../api.js";
import { shortHash } from "../dom.js";
import { forgetProgramNames } from "../ui/links.js";

const kListed = 200;
const kLongestFileName = 255;

/** @param {Api.Module} module */
export const moduleName = (module) =>
  module.name ?? module.file_name ?? shortHash(module.module_id);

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
    (each) => each.name === text || each.file_name === text || each.module_id.startsWith(hash),
  );
  const [id, another] = new Set(matches.map((each) => each.module_id));
  return another ? undefined : id;
}

/** @type {(file: File, query?: import("../api.js").Query) => Promise<Api.Module>} */
export async function uploadModule(file, query) {
  const headers = { "Content-Type": file.name.endsWith(".wat") ? "text/wat" : "application/wasm" };
  // A name that the server would refuse is not worth a failed upload.
  const isPlain = new Blob([file.name]).size <= kLongestFileName && !/[\p{Cc}/\\]/u.test(file.name);
  const named = { file_name: isPlain ? file.name : null, ...query };
  const answer = await request("POST", "modules", { body: file, headers, query: named });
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
