// SPDX-License-Identifier: Apache-2.0
// Reads which rows the author marks as in doubt.

const kColumn = 4;
const kMark = "yes";

/**
 * Counts the rows of index.csv that have `yes` under `in_doubt`, in constant memory.
 * @param {Blob} index
 */
export async function countInDoubt(index) {
  const reader = index.stream().pipeThrough(new TextDecoderStream()).getReader();
  let [count, column, cell, isQuoted] = [0, 0, "", false];
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    for (const character of part.value) {
      if (character === '"') {
        isQuoted = !isQuoted;
      } else if (!isQuoted && (character === "," || character === "\n")) {
        if (cell === kMark) ++count;
        cell = "";
        column = character === "," ? column + 1 : 0;
      } else if (column === kColumn && cell.length <= kMark.length) {
        cell += character;
      }
    }
  }
  return count;
}
