// SPDX-License-Identifier: Apache-2.0
// Runs the vectors through the page's check. tests/e2e/web/test_page.py gives this to the browser.

function patched(base, patch) {
  const copy = structuredClone(base);
  for (const [pointer, ...value] of patch) {
    const tokens = pointer.split("/").slice(1);
    const last = tokens.pop();
    const parent = tokens.reduce((each, token) => each[token], copy);
    if (value.length > 0) parent[last] = value[0];
    else if (Array.isArray(parent)) parent.splice(last, 1);
    else delete parent[last];
  }
  return copy;
}

async function outcome({ evidence, linked, asked, reported, received, ...trust }) {
  const { CheckFailure, checkReceipt } = await import("/web/receipts/check.js");
  const { countWitnesses, parseKeys } = await import("/web/receipts/notes.js");
  const witnesses = await parseKeys(trust.witnesses, "witness");
  const policy = {
    keys: await parseKeys(trust.keys, "log"),
    witnesses,
    required: trust.required ?? countWitnesses(witnesses),
    maxLinks: trust.max_links,
  };
  try {
    const known = { asked, reported, received };
    const { notCompared, chain } = await checkReceipt(evidence, policy, known, (id) => linked[id]);
    return { not_compared: notCompared, weakest: chain.weakest.level, bounded: chain.bounded };
  } catch (error) {
    if (error instanceof CheckFailure) return { fails: error.step };
    return { throws: String(error) };
  }
}

/** Returns how many vectors were run, and those that gave another result than they should. */
async function runVectors(text) {
  const { bases, vectors } = JSON.parse(text);
  const wrong = [];
  for (const { name, base, patch, expect } of vectors) {
    const expected = expect.fails ? expect : { ...bases[base].expect, ...expect };
    const found = JSON.stringify(await outcome(patched(bases[base], patch)));
    if (found !== JSON.stringify(expected)) wrong.push(`${base}, ${name}: ${found}`);
  }
  return { run: vectors.length, wrong };
}
