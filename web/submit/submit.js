// SPDX-License-Identifier: Apache-2.0
// The form for running a program or a script.

import { find, path } from "../api.js";
import { code, labelled, make, makeButton, show } from "../dom.js";
import { listModules, moduleName, uploadAndName } from "../programs/catalog.js";
import { makeForm } from "../ui/forms.js";
import { makeAttachments } from "./attachments.js";
import { makeCallFields, submissionOf, termFields } from "./fields.js";
import { run, runExample } from "./run.js";

const kInterpreters = [
  { extension: ".py", name: "python" },
  { extension: ".js", name: "js" },
];

/** @param {(module?: Api.Module) => void} changed */
function makeProgramChoice(changed) {
  /** @type {Map<string, Api.Module>} */
  const modules = new Map();
  const chosen = () => modules.get(field.value);
  /** @type {HTMLSelectElement} */
  const field = make(
    "select",
    { change: () => changed(chosen()) },
    new Option("Choose one, or add it to the files", ""),
  );
  /** @param {Api.Module} module */
  const offer = (module) => {
    if (!modules.has(module.module_id)) field.add(new Option(moduleName(module), module.module_id));
    modules.set(module.module_id, module);
  };
  /** @param {Api.Module | null} module */
  const choose = (module) => {
    if (!module) return;
    offer(module);
    field.value = module.module_id;
    changed(module);
  };
  return { element: labelled("Program", field), chosen, offer, choose };
}

/** @type {(paths: string[]) => typeof kInterpreters} */
const interpretersFor = (paths) =>
  kInterpreters.filter(({ extension }) => paths.some((each) => each.endsWith(extension)));

/**
 * Returns the choice of the script to run, or advice if there is no interpreter for it.
 * @type {(paths: string[], module?: Api.Module, chosen?: string) => Content}
 */
function scriptField(paths, module, chosen) {
  const [needed] = interpretersFor(paths);
  if (!needed) return null;
  if (!module) {
    return make(
      "p",
      { class: "warning" },
      "A script needs its interpreter, and none is chosen. Choose it above, or add ",
      code(`${needed.name}.wasm`),
      " to the files. An administrator can publish it for everyone under Programs.",
    );
  }
  const scripts = paths.filter((each) => interpretersFor([each]).length > 0);
  const language = kInterpreters.find(({ name }) => module.name?.split(/[^a-z]/)[0] === name);
  const runnable = scripts.filter((each) => language && each.endsWith(language.extension));
  const outermost = runnable.filter((each) => !each.includes("/"));
  const candidates = outermost.length > 0 ? outermost : runnable;
  const likely =
    runnable.find((each) => each === chosen) ?? (candidates.length === 1 && candidates[0]);
  // A wrong guess would go unnoticed, because a library that is run as a script completes too.
  const mustChoose = !likely && candidates.length > 1;
  const field = make(
    "select",
    { name: "script", required: mustChoose },
    mustChoose && new Option("Choose one", ""),
    new Option("None", ""),
    scripts.map((each) => make("option", { value: each, selected: each === likely }, each)),
  );
  return labelled("Script to run, as the first argument", field);
}

/** @type {(place: Place) => View} */
export function openSubmit({ query, session }) {
  const closing = new AbortController();
  const call = makeCallFields();
  const script = make("div", { class: "fields" });
  const status = make("p", { role: "status", class: "soft" });
  const progress = { tell: (text = "") => status.replaceChildren(text), signal: closing.signal };
  const program = makeProgramChoice((module) => {
    call.fit(module);
    drawScript();
  });
  const attachments = makeAttachments(takeProgram, closing.signal);

  function drawScript() {
    const paths = [...attachments.files.keys()];
    show(script, [paths, program.chosen()], () =>
      scriptField(paths, program.chosen(), script.querySelector("select")?.value),
    );
  }

  /** @param {import("./attachments.js").Files} files */
  async function takeProgram(files) {
    for (const [name, file] of files) {
      if (!/^[^/]+\.(wasm|wat)$/.test(name)) continue;
      files.delete(name);
      progress.tell(`Uploading ${name}…`);
      program.choose(await uploadAndName(file).finally(progress.tell));
    }
    const [needed] = interpretersFor([...files.keys()]);
    if (needed && !program.chosen()) program.choose(await find(path("modules", needed.name)));
    drawScript();
  }

  const fields = [attachments.element, program.element, script, call.element, termFields(), status];
  const form = makeForm(fields, "Run it", async (values) => {
    const module = program.chosen();
    if (status.textContent) throw new Error("Wait until the program has been uploaded.");
    if (!module) throw new Error("Choose a program first.");
    await run(
      submissionOf(module, values),
      call.input(values),
      new Map(attachments.files),
      progress,
    ).finally(progress.tell);
  });
  form.classList.add("panel");

  let isLoaded = false;
  return {
    title: "Run a program",
    actions: makeButton("Run an example", runExample),
    content: form,
    // Load only once, so that the form does not change while the user fills it in.
    async refresh() {
      if (isLoaded) return;
      const usable = (await listModules()).items.filter(
        (each) => each.published || each.owner === session.owner,
      );
      usable.sort(
        (a, b) => Number(!a.name) - Number(!b.name) || moduleName(a).localeCompare(moduleName(b)),
      );
      for (const module of usable) program.offer(module);
      const asked = query.get("program");
      if (asked) program.choose(await find(path("modules", asked)));
      isLoaded = true;
    },
    close: () => closing.abort(),
  };
}
