// SPDX-License-Identifier: Apache-2.0
// Runs asynchronous work on a bounded number of items at a time.

/** A browser takes long to open a file, but opens several at once. */
const kReadingLanes = 8;

/**
 * Returns the results of `work` in the order of the items.
 * @template Item, Result
 * @param {Item[]} items
 * @param {number} lanes
 * @param {(item: Item) => Promise<Result>} work
 */
export async function inLanes(items, lanes, work) {
  /** @type {Result[]} */
  const results = [];
  const remaining = items.entries();
  const runLane = async () => {
    for (const [index, item] of remaining) results[index] = await work(item);
  };
  await Promise.all(Array.from({ length: lanes }, runLane));
  return results;
}

/**
 * Works like `inLanes` for a stage that reads files. Shows progress, and throws if it is stopped.
 * @template Item, Result
 * @param {Checking} checking
 * @param {string} stage
 * @param {Item[]} items
 * @param {(item: Item) => Promise<Result>} read
 */
export function readEach({ signal, onProgress }, stage, items, read) {
  let done = 0;
  onProgress(stage, done, items.length);
  return inLanes(items, kReadingLanes, async (item) => {
    const result = await read(item);
    signal.throwIfAborted();
    onProgress(stage, ++done, items.length);
    return result;
  });
}
