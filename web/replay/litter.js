// SPDX-License-Identifier: Apache-2.0
// Recognises the files that desktops, archivers and editors leave behind.

const kLitter = [
  /\/(\.DS_Store|\.directory|\.localized|[Dd]esktop\.ini|Icon\r|Thumbs\.db|ehthumbs\.db)$/,
  /\/(\._|\.~lock\.|\.#|~\$)[^/]*$/,
  /\/(?=\.)[^/]*\.sw[op]$/,
  /\/\.ipynb_checkpoints\/[^/]*-checkpoint[^/]*$/,
];

/** A mark or a backup of another file, whose name it has. WSL has two ways to write a colon. */
const kCompanion = /^(.*\/)(?:([^/]+)(?:[:\uF03A]Zone\.Identifier|~)|#([^/]+)#)$/s;

/** @param {string} path */
const isLitterByItself = (path) => kLitter.some((pattern) => pattern.test(path));

/** @type {(path: string, folder: import("./folder.js").Folder) => boolean} */
export function isLitter(path, folder) {
  if (isLitterByItself(path)) return true;
  const [, parent, marked, saved] = path.match(kCompanion) ?? [];
  if (!parent) return false;
  const original = parent + (marked ?? saved);
  return isLitterByItself(original) || folder.lists(original);
}
