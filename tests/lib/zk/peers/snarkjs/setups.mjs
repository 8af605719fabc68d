// SPDX-License-Identifier: Apache-2.0
// Random circuits, set up by snarkjs and by the program VCP: first keys must be equal to the byte,
// and snarkjs must accept contributions of both on top of each other.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as snarkjs from "snarkjs";

const r = 21888242871839275222246405745257275088548364400416034343698204186575808495617n;

const below = (bound) => Math.floor(Math.random() * bound);

function number(value, size) {
  const bytes = Buffer.alloc(size);
  for (let i = 0, rest = BigInt(value); i < size; i++, rest >>= 8n) bytes[i] = Number(rest & 255n);
  return bytes;
}

function coefficient() {
  let large = 0n;
  for (let i = 0; i < 8; i++) large = (large << 32n) | BigInt(below(2 ** 32));
  return [1n, r - 1n, 0n, BigInt(below(1000)), r - BigInt(below(2 ** 40)), large % r][below(6)];
}

/// Terms of random wires, some of them twice and many wires in none.
function combination(wires) {
  const terms = Array.from({ length: below(5) }, () => [number(below(wires), 4), number(coefficient(), 32)]);
  return Buffer.concat([number(terms.length, 4), ...terms.flat()]);
}

/// The `.r1cs` of a circuit of at most 2^power rows, those of its public signals included.
function circuit(power) {
  const [outputs, inputs, secrets] = [below(3), below(3), below(3)];
  const wires = 1 + outputs + inputs + secrets + below(30);
  const constraints = below(2 ** power - outputs - inputs);
  const rows = Array.from({ length: 3 * constraints }, () => combination(wires));
  const counts = [wires, outputs, inputs, secrets].map((count) => number(count, 4));
  const header = [number(32, 4), number(r, 32), ...counts, number(wires, 8), number(constraints, 4)];
  const labels = Array.from({ length: wires }, (_, i) => number(i, 8));
  const sections = [header, rows, labels].map((parts, i) => {
    const bytes = Buffer.concat(parts);
    return Buffer.concat([number(i + 1, 4), number(bytes.length, 8), bytes]);
  });
  return Buffer.concat([Buffer.from("r1cs"), number(1, 4), number(3, 4), ...sections]);
}

export async function compareSetups(count, vcp, work, tau, power) {
  const run = (...options) => execFileSync(vcp, ["circuits", ...options], { stdio: "pipe" });
  const [r1cs, theirs, ours, one, two, three] =
    ["random.r1cs", "theirs.zkey", "ours.zkey", "1.zkey", "2.zkey", "3.zkey"].map((file) => join(work, file));
  let wrong = 0;
  for (let i = 0; i < count; i++) {
    writeFileSync(r1cs, circuit(power));
    await snarkjs.zKey.newZKey(r1cs, tau, theirs);
    run("setup", r1cs, ours, "--ptau", tau);
    const same = readFileSync(ours).equals(readFileSync(theirs));
    run("contribute", ours, one, "--name", "ours");
    await snarkjs.zKey.contribute(one, two, "theirs", "some text");
    run("contribute", two, three);
    if (same && (await snarkjs.zKey.verifyFromR1cs(r1cs, tau, three))) continue;
    wrong += 1;
    console.log(`${same ? "snarkjs refuses the contributions" : "first keys differ"}: ${readFileSync(r1cs, "base64")}`);
  }
  console.log(`setups: ${count} compared`);
  return wrong;
}
