// SPDX-License-Identifier: Apache-2.0
// Program views: the list of modules, and what a module imports and exports.

import { download, get, path, remove } from "../api.js";
import {
  ago,
  bytes,
  code,
  facts,
  labelled,
  make,
  makeButton,
  note,
  saveBlob,
  section,
  shortHash,
  show,
  textBlock,
  unseen,
} from "../dom.js";
import { ask, dangerButton } from "../ui/dialogs.js";
import { checkbox, chosenFile, input } from "../ui/forms.js";
import { itemLink, viewLink } from "../ui/links.js";
import { actionColumn, pagedList } from "../ui/lists.js";
import { moduleName, uploadAndName, uploadModule } from "./catalog.js";

/** @param {Api.Module} module */
const ownerOf = (module) => (module.published ? "published for all" : module.owner);

/** @type {(session: Session, attributes: Record<string, Attribute>) => Content} */
const nameFields = (session, attributes) => [
  input("Name", "name", { maxlength: 64, ...attributes }, "Tasks can name it instead of its hash."),
  checkbox("Replace its old name, and take the new one from any other program", "replace", {
    value: "true",
  }),
  session.isAdmin && checkbox("Publish it for all owners", "published", { value: "true" }),
];

/** @param {Session} session */
function upload(session) {
  const file = make("input", { type: "file", accept: ".wasm,.wat", required: true });
  ask({
    title: "Upload a program",
    fields: [
      labelled("Module", file, "WebAssembly, as a binary or as text."),
      nameFields(session, { placeholder: "that of the file, if it is free" }),
    ],
    verb: "Upload",
    act: (query) =>
      Object.values(query).some(Boolean)
        ? uploadModule(chosenFile(file), query)
        : uploadAndName(chosenFile(file)),
  });
}

/**
 * The API names and publishes a module only when it is uploaded, so this uploads it again.
 * @type {(module: Api.Module, session: Session) => Content}
 */
function nameButton(module, session) {
  const verb = session.isAdmin ? "Name or publish" : "Name";
  return makeButton(`${verb} it`, () =>
    ask({
      title: `${verb} ${moduleName(module)}`,
      fields: nameFields(session, { value: module.name, required: true }),
      verb: "Apply",
      async act(query) {
        const content = await download(path("modules", module.module_id, "content"));
        await uploadModule(new File([content], "module.wasm"), { ...query, file_name: null });
      },
    }),
  );
}

/** @type {(module: Api.Module, session: Session) => Content} */
function deleteButton(module, { isAdmin, maySubmit }) {
  const whose = module.published ? { published: "true" } : { owner: isAdmin ? module.owner : null };
  return (
    (module.published ? isAdmin : maySubmit) &&
    dangerButton(["Delete", unseen(` ${moduleName(module)}`)], {
      title: `Delete ${moduleName(module)}`,
      text: `${module.published ? "All owners lose" : `The owner ${module.owner} loses`} it. Its tasks keep their results, but cannot be run again.`,
      verb: "Delete the program",
      act: () => remove(path("modules", module.module_id), whose),
    })
  );
}

/** @type {(place: Place) => View} */
export function openModules(place) {
  const { session } = place;
  /** @type {Column<Api.Module>[]} */
  const columns = [
    {
      name: "Program",
      kind: "wraps",
      cell: (each) => itemLink("programs", each.module_id, moduleName(each)),
    },
    { name: "Hash", aside: true, cell: (each) => code(shortHash(each.module_id)) },
    { name: "Interface", aside: true, cell: (each) => each.abi },
    { name: "Size", aside: true, cell: (each) => bytes(each.size) },
    { name: "Owner", kind: "wraps", cell: ownerOf },
    { name: "Uploaded", aside: true, cell: (each) => ago(each.created_at) },
    actionColumn((each) => deleteButton(each, session)),
  ];
  return {
    title: "Programs",
    actions: session.maySubmit && makeButton("Upload a program", () => upload(session), "main"),
    ...pagedList(place, {
      label: "Programs",
      target: "modules",
      columns,
      key: (each) => `${each.owner} ${each.module_id}`,
      none: "There are no programs yet. A program is a WebAssembly module.",
    }),
  };
}

/** @param {Api.Module} module */
function describe(module) {
  /** @type {(title: string, lines: string[]) => Content} */
  const listing = (title, lines) =>
    lines.length > 0 && section(title, textBlock(title, lines.join("\n")));
  return [
    note(code(module.module_id)),
    make(
      "div",
      { class: "panel" },
      facts([
        ["Interface", module.abi],
        ["Size", bytes(module.size)],
        ["Owner", ownerOf(module)],
        ["Uploaded", ago(module.created_at)],
      ]),
    ),
    listing(
      "Functions",
      Object.entries(module.functions).map((each) => each.join(" ")),
    ),
    listing("Imports", module.imports),
  ];
}

/** @type {(place: Place) => View} */
export function openModule({ id, session, rename }) {
  const content = make("div");
  const actions = make("div", { class: "actions" });
  async function refresh() {
    /** @type {Api.Module} */
    const module = await get(path("modules", id));
    const save = async () =>
      saveBlob(await download(path("modules", id, "content")), `${moduleName(module)}.wasm`);
    const mayRun = session.maySubmit && (module.published || module.owner === session.owner);
    rename(moduleName(module));
    show(content, module, describe);
    show(actions, module, ({ module_id }) => [
      mayRun && viewLink("submit", { program: module_id }, "Run it", "button main"),
      viewLink("tasks", { module_id }, "Its tasks", "button"),
      mayRun && !module.published && nameButton(module, session),
      makeButton("Save", save),
    ]);
  }
  return { title: "Program", actions, content, refresh };
}
