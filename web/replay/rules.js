// SPDX-License-Identifier: Apache-2.0
// Tells in which ways a task of an earlier release may have run differently than it would today.

/** Four variables have 24 orders. */
const kMaxReordered = 4;

/**
 * Reads an engine's name as src/model/rules.cpp does. The version is 0 if it names no rules.
 * @param {unknown} engine
 */
export function rulesOf(engine) {
  const [last = ""] = (typeof engine === "string" && engine.match(/\/[^/]*$/)) || [];
  return {
    version: Number(last.match(/^\/rules-(\d+)$/)?.[1] ?? 0),
    hasOtherNans:
      last.startsWith("/x86_64") && !(last.includes("+fma") && last.includes("+sse4.1")),
  };
}

/**
 * Returns the orders in which to try a task's variables, as indexes into their sorted list. Release
 * 0.1.0 passed them in the order of the submission, which its receipts do not record.
 * @param {Check.Json} receipt
 */
export function ordersOfVariables({ version, engine, env }) {
  const sorted = Object.keys(env).map((_, index) => index);
  if (version !== 1 || rulesOf(engine).version !== 0) return { orders: [sorted], areAll: true };
  const fixed = sorted.slice(0, -kMaxReordered);
  const orders = permutations(sorted.slice(-kMaxReordered)).map((rest) => [...fixed, ...rest]);
  return { orders, areAll: fixed.length === 0 };
}

/** @type {(items: number[]) => number[][]} */
function permutations(items) {
  if (items.length < 2) return [items];
  return items.flatMap((first) =>
    permutations(items.filter((item) => item !== first)).map((rest) => [first, ...rest]),
  );
}
