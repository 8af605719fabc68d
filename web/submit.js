// SPDX-License-Identifier: Apache-2.0
// The form for submitting a task: an existing or uploaded program, and its arguments.

import { get, messageOf, Problem, request } from "./api.js";
import { flatten, labelled, make, shortHash } from "./dom.js";
import { rememberRequest } from "./expectation.js";

const kModules = 200;
const kVerifications = {
  none: "Trust the node",
  quorum: "Several nodes must agree",
  refereed: "Several nodes, and the coordinator if they disagree",
  recheck: "The coordinator runs it again",
  auto: "The cheapest reliable way",
};

/** @param {string} choice */
const verificationOf = (choice) =>
  choice === "refereed" ? { mode: "quorum", referee: true } : { mode: choice };

/** @typedef {[name: string, json: string][]} Members */

/** @param {HTMLTextAreaElement} field */
const lines = (field) => field.value.split("\n").filter((line) => line.trim());

/** @param {string} text */
function base64(text) {
  const bytes = new TextEncoder().encode(text);
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

/**
 * Creates the form fields for the program's ABI. `add` copies them into a submission and returns
 * the input. Scalar arguments are kept as typed, because JavaScript numbers cannot represent all
 * 64-bit integers.
 * @param {Api.Module} module
 * @returns {{element: Content, add: (members: Members) => Promise<Blob>}}
 */
function callFields(module) {
  if (module.abi === "scalar") {
    const names = Object.keys(module.functions);
    const name = make(
      "select",
      {},
      names.map((each) => make("option", { value: each }, `${each} ${module.functions[each]}`)),
    );
    const args = make("input", { placeholder: "2, 40", spellcheck: "false" });
    return {
      element: [
        labelled("Function", name),
        labelled("Arguments", args, "Numbers, separated by commas."),
      ],
      async add(members) {
        members.push(["function", JSON.stringify(name.value)], ["args", `[${args.value}]`]);
        return new Blob();
      },
    };
  }
  const argv = make("textarea", { rows: 2, spellcheck: "false" });
  const env = make("textarea", { rows: 2, placeholder: "NAME=value", spellcheck: "false" });
  const input = make("textarea", { rows: 5, spellcheck: "false" });
  const file = make("input", { type: "file" });
  const command = module.abi === "wasi-command";
  return {
    element: [
      command && labelled("Arguments", argv, "One per line."),
      command && labelled("Environment", env, "One per line."),
      labelled("Input", input),
      labelled("or a file as input", file),
    ],
    async add(members) {
      if (command) {
        const pairs = lines(env).map((line) => [
          line.split("=")[0],
          line.split("=").slice(1).join("="),
        ]);
        members.push(
          ["argv", JSON.stringify(lines(argv))],
          ["env", JSON.stringify(Object.fromEntries(pairs))],
        );
      }
      if (file.files?.length) {
        const answer = await request("POST", "blobs", { body: file.files[0] });
        /** @type {Api.Blob} */
        const blob = await answer.json();
        members.push(["input_blob", JSON.stringify(blob.blob_id)]);
      } else if (input.value) {
        members.push(["input", JSON.stringify(base64(input.value))]);
      }
      return file.files?.[0] ?? new Blob([input.value]);
    },
  };
}

/**
 * @param {Place} place
 * @returns {View}
 */
export function openSubmit({ session }) {
  if (!session.maySubmit) {
    return {
      title: "Run a program",
      content: make("p", {}, "Your token can read, but cannot submit tasks."),
    };
  }
  /** @type {Api.Module[]} */
  let modules = [];
  /** @type {ReturnType<typeof callFields> | null} */
  let call = null;
  const program = make("select", { id: "program", change: () => choose() });
  const upload = make("input", { type: "file", accept: ".wasm,.wat", change: () => send() });
  const callBox = make("div", { class: "fields" });
  const seconds = make("input", { type: "number", min: 1, max: 3600, value: 60, required: true });
  const name = make("input", { maxlength: 128 });
  const priority = make("input", { type: "number", min: 0, max: 9, value: 5, required: true });
  const verification = make(
    "select",
    {},
    Object.entries(kVerifications).map(([value, text]) => make("option", { value }, text)),
  );
  const refusal = make("p", { role: "alert", class: "bad" });
  const button = make("button", { type: "submit", class: "main", disabled: true }, "Run it");

  /** @param {unknown} error */
  const refuse = (error) => {
    const errors = error instanceof Problem ? error.errors : [];
    const fields = errors.map((each) => `${each.pointer} ${each.detail}`);
    refusal.textContent = fields.length ? fields.join("; ") : messageOf(error);
  };

  function choose() {
    const module = modules.find((each) => each.module_id === program.value);
    call = module ? callFields(module) : null;
    callBox.replaceChildren(...flatten(call?.element));
    button.disabled = !call;
  }

  /** @param {string} [chosen] */
  async function load(chosen) {
    /** @type {Api.List<Api.Module>} */
    const page = await get("modules", { limit: kModules });
    modules = page.items;
    modules.sort((a, b) => b.created_at.localeCompare(a.created_at));
    const options = modules.map((each) =>
      make(
        "option",
        { value: each.module_id },
        `${each.name ?? shortHash(each.module_id)} – ${each.abi}, ${each.exports.slice(0, 4).join(", ")}`,
      ),
    );
    program.replaceChildren(
      make("option", { value: "" }, modules.length ? "Choose one" : "None yet: upload one"),
      ...options,
    );
    program.value = chosen ?? "";
    choose();
  }

  async function send() {
    const file = upload.files?.[0];
    if (!file) return;
    refusal.textContent = "";
    const type = file.name.endsWith(".wat") ? "text/wat" : "application/wasm";
    try {
      const answer = await request("POST", "modules", {
        body: file,
        headers: { "Content-Type": type },
      });
      await load((await answer.json()).module_id);
    } catch (error) {
      refuse(error);
    }
  }

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    if (!call) return;
    refusal.textContent = "";
    button.disabled = true;
    try {
      /** @type {Members} */
      const members = [
        ["task_type", '"wasm_execution"'],
        ["module_id", JSON.stringify(program.value)],
        ["priority", priority.value],
        ["verification", JSON.stringify(verificationOf(verification.value))],
        [
          "requirements",
          JSON.stringify({ min_nodes: 1, max_execution_time_sec: Number(seconds.value) }),
        ],
      ];
      if (name.value) members.push(["name", JSON.stringify(name.value)]);
      const input = await call.add(members);
      const body = `{${members.map(([name, value]) => `"${name}":${value}`).join(",")}}`;
      const answer = await request("POST", "tasks", {
        body,
        headers: { "Content-Type": "application/json" },
      });
      const { task_id: id } = await answer.json();
      // The task exists now. If this fails, its receipt's check reports the request as not compared.
      await rememberRequest(id, Object.fromEntries(members), input).catch(console.warn);
      location.hash = `#/tasks/${id}`;
    } catch (error) {
      refuse(error);
      button.disabled = false;
    }
  }

  let loaded = false;
  return {
    title: "Run a program",
    content: make(
      "form",
      { class: "panel fields", submit },
      labelled("Program", program),
      labelled("or upload one", upload, "WebAssembly, as a binary or as text."),
      callBox,
      make(
        "div",
        { class: "row" },
        labelled("Name", name),
        labelled("Time limit in seconds", seconds),
        labelled("Priority, 0 to 9", priority),
        labelled("Believe", verification),
      ),
      refusal,
      button,
    ),
    // Load only once, so that the form does not change while the user fills it in.
    async refresh() {
      if (!loaded) await load();
      loaded = true;
    },
  };
}
