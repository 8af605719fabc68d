// SPDX-License-Identifier: Apache-2.0
// Keys and proofs of ZoKrates.
//
//   node peer.mjs fixtures FILE   writes a key and a proof, also of kinds that we do not support
//   node peer.mjs cases COUNT     prints cases, one JSON object a line (see ../README.md)

import { randomBytes, randomInt } from "node:crypto";
import { writeFileSync } from "node:fs";
import { initialize } from "zokrates-js";

const zokrates = await initialize();
const randomNumber = () => BigInt(`0x${randomBytes(randomInt(1, 32)).toString("hex")}`).toString();

function setUp(options, count) {
  const tool = zokrates.withOptions({ backend: "ark", curve: "bn128", scheme: "g16", ...options });
  const compiled = tool.compile(`def main(private field x, field[${count}] factors) -> field {
    field mut product = x;
    for u32 i in 0..${count} { product = product * factors[i]; }
    return product;
  }`);
  const { pk, vk } = tool.setup(compiled.program);
  function prove() {
    const inputs = [randomNumber(), Array.from({ length: count }, randomNumber)];
    return tool.generateProof(compiled.program, tool.computeWitness(compiled, inputs).witness, pk);
  }
  return { key: vk, prove, holds: (proof) => tool.verify(vk, proof) };
}

function fixture(options) {
  const { key, prove } = setUp(options, 1);
  return { key, proof: prove() };
}

/** Prints a proof, and the same with each part taken from another proof. Returns their number. */
function printCases(backend) {
  const { key, prove, holds } = setUp({ backend }, randomInt(1, 5));
  const [own, other] = [prove(), prove()];
  const proofs = [own, other, { ...own, inputs: other.inputs }];
  for (const [name, point] of Object.entries(other.proof)) {
    proofs.push({ ...own, proof: { ...own.proof, [name]: point } });
  }
  for (const proof of proofs) {
    console.log(JSON.stringify({ op: "verify", circuit: key, proof, expect: holds(proof) }));
  }
  return proofs.length;
}

const [command, argument] = process.argv.slice(2);
if (command === "fixtures") {
  const all = {
    g16: fixture({}),
    gm17: fixture({ scheme: "gm17" }),
    bls12_381: fixture({ curve: "bls12_381" }),
  };
  writeFileSync(argument, `${JSON.stringify(all, null, 1)}\n`);
} else {
  let left = Number(argument);
  while (left > 0) left -= printCases("ark") + printCases("bellman");
}
