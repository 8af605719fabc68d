// SPDX-License-Identifier: Apache-2.0
// Circuit views: registering a circuit, uploading its files, and making and verifying proofs.

import { get, path, post, postText, request } from "../api.js";
import {
  ago,
  bytes,
  code,
  facts,
  labelled,
  make,
  makeButton,
  note,
  shortHash,
  show,
} from "../dom.js";
import { ask } from "../ui/dialogs.js";
import {
  base64Of,
  checkedJson,
  chosenFile,
  input,
  numberInput,
  select,
  textArea,
} from "../ui/forms.js";
import { goTo, itemLink, programLink, viewLink } from "../ui/links.js";
import { pagedList } from "../ui/lists.js";

const kFormats = {
  snarkjs: "snarkjs",
  gnark: "gnark",
  arkworks: "arkworks",
  zokrates: "ZoKrates",
  risc0: "RISC Zero",
  sp1: "SP1",
};
const kHashes = { "": "default", keccak256: "Keccak-256, as for Solidity", sha256: "SHA-256" };
/**
 * The members in which each zkVM has a program's id and its public bytes.
 * @type {Record<string, {id: string, bytes: string} | undefined>}
 */
const kZkVms = {
  risc0: { id: "image_id", bytes: "journal" },
  sp1: { id: "program_vkey", bytes: "public_values" },
};
const kFiles = {
  "proving-key": "Proving key (.zkey)",
  "witness-generator": "Witness generator (.wasm)",
  manifest: "Manifest of a compiled function (.json)",
};

/** @param {Api.Circuit} circuit */
const canProve = (circuit) => Boolean(circuit.proving_key && circuit.witness_generator);
/**
 * Returns the function that a circuit is said to be compiled from. It has no OpenAPI schema.
 * @param {Api.Circuit} circuit
 */
const sourceOf = (circuit) =>
  /** @type {{module_id: string, name: string} | null} */ (circuit.function);
/** @param {Api.Circuit} circuit */
const nameOf = (circuit) => sourceOf(circuit)?.name ?? shortHash(circuit.circuit_id);

/** @param {{unsafe_development_key?: boolean}} subject A circuit, a task or a verdict. */
export const developmentWarning = (subject) =>
  subject.unsafe_development_key &&
  make("p", { class: "warning" }, "Unsafe development key: anyone can forge its proofs.");

/** @param {string} format */
const hasJsonFiles = (format) => format === "snarkjs" || format === "zokrates";

/**
 * Returns whether the file begins as a binary witness of gnark: with the counts of its public
 * values, of its secret values and of all. Throws if it has secrets, which must not be sent.
 * @param {File} file
 */
async function checkWitness(file) {
  if (file.size < 12) return false;
  const header = new DataView(await file.slice(0, 12).arrayBuffer());
  const [open, secret, all] = [0, 4, 8].map((at) => header.getUint32(at));
  if (open + secret !== all) return false;
  if (secret === 0) return true;
  throw new Error(
    `${file.name} has secret values, and was not sent. Choose the result of witness.Public().`,
  );
}

/** @type {(field: HTMLInputElement, isJson: boolean) => Promise<unknown>} */
async function contentOf(field, isJson) {
  const file = chosenFile(field);
  await checkWitness(file);
  return isJson ? JSON.parse(checkedJson(await file.text(), file.name)) : base64Of(file);
}

/** @type {(field: HTMLInputElement, format: string) => Promise<object>} */
async function statementOf(field, format) {
  if (format === "zokrates" && !field.files?.length) return {};
  const file = chosenFile(field);
  const zkVm = kZkVms[format];
  if (zkVm) return { [zkVm.bytes]: await base64Of(file) };
  if (format === "gnark" && (await checkWitness(file)))
    return { public_witness: await base64Of(file) };
  return { public_signals: await contentOf(field, true) };
}

function register() {
  const key = make("input", { type: "file" });
  ask({
    title: "Register a circuit",
    fields: [
      select("Format", "format", kFormats),
      labelled("Verification key", key, "For snarkjs, gnark, arkworks and ZoKrates."),
      select("Hash of gnark’s commitments", "hash", kHashes),
      input("or the program’s id", "id", {}, "For RISC Zero and SP1, in hexadecimal."),
    ],
    verb: "Register",
    async act({ format, id, hash }) {
      const zkVm = kZkVms[format];
      const members = zkVm
        ? { [zkVm.id]: id.trim() }
        : { key: await contentOf(key, hasJsonFiles(format)) };
      /** @type {Api.Circuit} */
      const circuit = await post("circuits", {
        format,
        ...members,
        hash_to_field: hash || undefined,
      });
      goTo("circuits", circuit.circuit_id);
    },
  });
}

/** @param {Api.Circuit} circuit */
function uploadFile({ circuit_id }) {
  const file = make("input", { type: "file", required: true });
  ask({
    title: "Upload a file",
    text: "Nodes can make proofs once the circuit has its proving key and its witness generator.",
    fields: [select("Kind", "kind", kFiles), labelled("File", file)],
    verb: "Upload",
    async act({ kind }, { signal }) {
      await checkWitness(chosenFile(file));
      const headers = {
        "Content-Type": kind === "manifest" ? "application/json" : "application/octet-stream",
      };
      await request("PUT", path("circuits", circuit_id, kind), {
        body: chosenFile(file),
        headers,
        signal,
      });
    },
  });
}

/** @param {Api.Circuit} circuit */
function verify({ circuit_id, format }) {
  const proof = make("input", { type: "file", required: true });
  const claim = make("input", { type: "file", required: format !== "zokrates" });
  const zkVm = kZkVms[format];
  ask({
    title: "Verify a proof",
    fields: [
      labelled("Proof", proof, hasJsonFiles(format) ? "proof.json" : "Its raw bytes."),
      zkVm
        ? labelled("Public output", claim, "Its raw bytes.")
        : labelled(
            "Public signals",
            claim,
            "A JSON array of strings, such as public.json, or gnark’s public witness.",
          ),
    ],
    verb: "Verify",
    async act() {
      /**
       * @type {{valid: boolean, reason?: string, signals_from_prover?: boolean,
       *   unsafe_development_key?: boolean}}
       */
      const verdict = await post("proofs/verify", {
        circuit_id,
        proof: await contentOf(proof, hasJsonFiles(format)),
        ...(await statementOf(claim, format)),
      });
      const { valid, reason } = verdict;
      const finding = make(
        "p",
        { class: !valid && "bad" },
        valid ? "✓ The coordinator finds the proof valid." : `✗ The proof is invalid: ${reason}`,
      );
      const note =
        verdict.signals_from_prover &&
        make("p", { class: "warning" }, "The prover chose the inputs. Give the ones you expect.");
      return make("div", {}, finding, note, developmentWarning(verdict));
    },
  });
}

/** @param {Api.Circuit} circuit */
function prove({ circuit_id }) {
  ask({
    title: "Make a proof",
    fields: [
      textArea(
        "Input signals",
        "inputs",
        { rows: 5, required: true },
        "As in input.json. The coordinator and the node will see them.",
      ),
      numberInput("Time limit in seconds", "seconds", { max: 3600, value: 600 }),
    ],
    verb: "Prove",
    async act({ inputs, seconds }) {
      const members = {
        task_type: "zk_proof",
        circuit_id,
        requirements: { max_execution_time_sec: Number(seconds) },
      };
      /** @type {Api.TaskInfo} */
      const task = await postText("tasks", members, { inputs: checkedJson(inputs, "The input") });
      goTo("tasks", task.task_id);
    },
  });
}

/** @type {(place: Place) => View} */
export function openCircuits(place) {
  /** @type {Column<Api.Circuit>[]} */
  const columns = [
    {
      name: "Circuit",
      kind: "wraps",
      cell: (each) => [
        itemLink("circuits", each.circuit_id, nameOf(each)),
        each.unsafe_development_key && make("div", { class: "bad" }, "unsafe development key"),
      ],
    },
    { name: "Format", cell: (each) => each.format },
    { name: "Public signals", aside: true, cell: (each) => each.n_public },
    { name: "Nodes can prove it", cell: (each) => (canProve(each) ? "yes" : "no") },
    { name: "Registered", aside: true, cell: (each) => ago(each.created_at) },
  ];
  return {
    title: "Circuits",
    actions: [
      viewLink("tasks", { task_type: "zk_proof" }, "Proof tasks", "button"),
      place.session.maySubmit && makeButton("Register a circuit", register, "main"),
    ],
    ...pagedList(place, {
      label: "Circuits",
      target: "circuits",
      columns,
      key: (each) => `${each.circuit_id} ${each.created_at}`,
      none: "There are no circuits yet. Register one to verify or make zero-knowledge proofs.",
    }),
  };
}

/** @param {Api.Circuit} circuit */
function describe(circuit) {
  /** @param {Api.Circuit["proving_key"]} file */
  const size = (file) => circuit.format === "snarkjs" && (file ? bytes(file.size) : "not uploaded");
  const source = sourceOf(circuit);
  return facts([
    ["Format", circuit.format],
    ["Public signals", circuit.n_public],
    ["Hash of the commitments", circuit.hash_to_field],
    ["Proving key", size(circuit.proving_key)],
    ["Witness generator", size(circuit.witness_generator)],
    ["Declared to be compiled from", source && programLink(source.module_id)],
    ["Registered", ago(circuit.created_at)],
  ]);
}

/** @type {(place: Place) => View} */
export function openCircuit({ id, session, rename }) {
  const about = make("div", { class: "panel" });
  const actions = make("div", { class: "actions" });
  async function refresh() {
    /** @type {Api.Circuit} */
    const circuit = await get(path("circuits", id));
    rename(`Circuit ${nameOf(circuit)}`);
    show(about, circuit, (shown) => [developmentWarning(shown), describe(shown)]);
    show(
      actions,
      canProve(circuit),
      () =>
        session.maySubmit && [
          canProve(circuit) && makeButton("Make a proof", () => prove(circuit)),
          makeButton("Verify a proof", () => verify(circuit)),
          circuit.format === "snarkjs" && makeButton("Upload a file", () => uploadFile(circuit)),
        ],
    );
  }
  return { title: "Circuit", actions, content: [note(code(id)), about], refresh };
}
