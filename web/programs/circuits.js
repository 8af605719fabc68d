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
  risc0: "RISC Zero",
  sp1: "SP1",
};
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

/** @type {(field: HTMLInputElement, isJson: boolean) => Promise<unknown>} */
async function contentOf(field, isJson) {
  const file = chosenFile(field);
  return isJson ? JSON.parse(checkedJson(await file.text(), file.name)) : base64Of(file);
}

function register() {
  const key = make("input", { type: "file" });
  ask({
    title: "Register a circuit",
    fields: [
      select("Format", "format", kFormats),
      labelled("Verification key", key, "For snarkjs, gnark and arkworks."),
      input("or the program’s id", "id", {}, "For RISC Zero and SP1, in hexadecimal."),
    ],
    verb: "Register",
    async act({ format, id }) {
      const zkVm = kZkVms[format];
      const members = zkVm
        ? { [zkVm.id]: id.trim() }
        : { key: await contentOf(key, format === "snarkjs") };
      /** @type {Api.Circuit} */
      const circuit = await post("circuits", { format, ...members });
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
  const claim = make("input", { type: "file", required: true });
  const zkVm = kZkVms[format];
  ask({
    title: "Verify a proof",
    fields: [
      labelled("Proof", proof, format === "snarkjs" ? "proof.json" : "Its raw bytes."),
      zkVm
        ? labelled("Public output", claim, "Its raw bytes.")
        : labelled("Public signals", claim, "A JSON array of strings, such as public.json."),
    ],
    verb: "Verify",
    async act() {
      /** @type {{valid: boolean, reason?: string, unsafe_development_key?: boolean}} */
      const verdict = await post("proofs/verify", {
        circuit_id,
        proof: await contentOf(proof, format === "snarkjs"),
        [zkVm?.bytes ?? "public_signals"]: await contentOf(claim, !zkVm),
      });
      const { valid, reason } = verdict;
      const finding = make(
        "p",
        { class: !valid && "bad" },
        valid ? "✓ The coordinator finds the proof valid." : `✗ The proof is invalid: ${reason}`,
      );
      return make("div", {}, finding, developmentWarning(verdict));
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
