// SPDX-License-Identifier: Apache-2.0
// The API reference: renders /openapi.json with a search box and an example for each route.

import { kAddress, messageOf, reach } from "./api.js";
import { byId, code, make, textBlock } from "./dom.js";
import { exampleOf, signIn } from "./examples.js";

const methods = ["get", "post", "put", "delete"];

/**
 * Renders text, formatting the parts between backticks as code.
 * @param {string} [text]
 */
function prose(text) {
  return (text || "").split("`").map((part, i) => (i % 2 ? code(part) : part));
}

/** @param {HTMLElement[]} rows */
function table(rows, kind = "plain") {
  return make(
    "div",
    { class: "scroll", tabindex: "0" },
    make("table", { class: kind }, make("tbody", {}, rows)),
  );
}

/**
 * @param {Content} head
 * @param {Content[]} cells
 */
function row(head, ...cells) {
  return make(
    "tr",
    {},
    make("th", { scope: "row" }, head),
    cells.map((cell) => make("td", {}, cell)),
  );
}

// --- Schemas

/** @param {string} reference */
const nameOf = (reference) => reference.slice(reference.lastIndexOf("/") + 1);

/** @param {string} reference */
function schemaLink(reference) {
  const name = nameOf(reference);
  return make("a", { href: `#schema-${name}` }, name);
}

/**
 * @param {Content[]} parts
 * @param {string} separator
 * @returns {Content[]}
 */
function joined(parts, separator) {
  return parts.flatMap((part, i) => (i ? [separator, part] : [part]));
}

/**
 * Returns a short description of a schema's type.
 * @param {OpenApi.Schema} schema
 * @returns {Content[]}
 */
function typeOf(schema) {
  if (schema.$ref) return [schemaLink(schema.$ref)];
  if (schema.enum)
    return joined(
      schema.enum.map((value) => code(JSON.stringify(value))),
      " | ",
    );
  if ("const" in schema) return [code(JSON.stringify(schema.const))];
  const choice = schema.oneOf || schema.anyOf;
  if (choice?.every((each) => !each.required || each.type)) {
    return joined(choice.map(typeOf), " or ");
  }
  if (schema.allOf?.every((each) => each.$ref)) {
    return joined(schema.allOf.map(typeOf), " and ");
  }
  const types = [schema.type || "any"].flat();
  return joined(
    types.map((type) => {
      if (type === "array" && schema.items) return ["array of ", ...typeOf(schema.items)];
      if (type === "object" && typeof schema.additionalProperties === "object") {
        return ["object of ", ...typeOf(schema.additionalProperties)];
      }
      return [schema.format || (schema.contentEncoding ? schema.contentEncoding : type)];
    }),
    " or ",
  );
}

/**
 * Describes a value's constraints other than its type.
 * @param {OpenApi.Schema} schema
 */
function boundsOf(schema) {
  /** @type {Content[]} */
  const bounds = [];
  /** @type {(least: number | undefined, greatest: number | undefined, unit: string) => void} */
  const range = (least, greatest, unit) => {
    if (greatest !== undefined) bounds.push(`${least ?? "up"} to ${greatest}${unit}`);
    else if (least !== undefined && least > 0) bounds.push(`at least ${least}${unit}`);
  };
  range(schema.minimum, schema.maximum, "");
  range(schema.minLength, schema.maxLength, " characters");
  range(schema.minItems, schema.maxItems, " items");
  range(schema.minProperties, schema.maxProperties, " members");
  if (schema.pattern) bounds.push(code(schema.pattern));
  if (schema.examples) bounds.push(["such as ", code(JSON.stringify(schema.examples[0]))]);
  return joined(bounds, ", ");
}

/** @param {Content[][]} parts */
const paragraphs = (parts) =>
  parts.filter((part) => part.length > 0).map((part) => make("div", {}, part));

/**
 * Returns table rows for an object's members, including nested members.
 * @param {OpenApi.Schema} schema
 * @returns {HTMLElement[]}
 */
function memberRows(schema, prefix = "") {
  const required = schema.required || [];
  return Object.entries(schema.properties || {}).flatMap(([name, described]) => {
    const member = described === true ? {} : described; // anything
    const head = code(prefix + name);
    if (required.includes(name)) head.classList.add("required");
    const text = paragraphs([prose(member.description), boundsOf(member)]);
    const inner = member.items?.properties
      ? memberRows(member.items, `${prefix + name}[].`)
      : memberRows(member, `${prefix + name}.`);
    return [row(head, typeOf(member), text), ...inner];
  });
}

/** @param {[string, OpenApi.Schema]} entry */
function schemaArticle([name, schema]) {
  const article = make(
    "article",
    { id: `schema-${name}` },
    make("h3", {}, make("a", { href: `#schema-${name}` }, name)),
    make("p", {}, prose(schema.description)),
  );
  const alternatives = schema.properties
    ? [schema]
    : (schema.oneOf || []).filter((each) => each.properties);
  if (alternatives.length === 0) {
    article.append(make("p", {}, paragraphs([typeOf(schema), boundsOf(schema)])));
  }
  for (const each of alternatives) article.append(table(memberRows(each), "members"));
  for (const each of schema.properties ? [] : schema.oneOf || []) {
    if (each.$ref) article.append(make("p", {}, "or ", schemaLink(each.$ref)));
  }
  return article;
}

// --- Operations

/** @param {OpenApi.MediaTypes} [content] */
function contentOf(content) {
  return joined(
    Object.entries(content || {}).map(([type, { schema }]) => {
      /** @type {Content[]} */
      const parts = [code(type)];
      if (schema?.$ref) parts.push(" ", schemaLink(schema.$ref));
      if (schema?.description) {
        parts.push(make("span", { class: "soft" }, " ", schema.description));
      }
      return parts;
    }),
    " or ",
  );
}

/** @param {OpenApi.Operation} operation */
function rolesOf(operation) {
  const roles = (operation.security || []).flatMap((each) => Object.values(each).flat());
  return roles.length ? ["For ", ...joined(roles.map(code), ", "), "."] : ["Needs no token."];
}

/** @param {OpenApi.Parameter} parameter */
function parameterRow(parameter) {
  const name = [code(parameter.name), make("span", { class: "place" }, parameter.in)];
  const text = paragraphs([prose(parameter.description), boundsOf(parameter.schema)]);
  return row(name, typeOf(parameter.schema), text);
}

/**
 * @param {OpenApi.Document} api
 * @param {[string, OpenApi.Operation["responses"][string]]} entry
 */
function responseRow(api, [status, response]) {
  const whole = "$ref" in response ? api.components.responses[nameOf(response.$ref)] : response;
  const headers = Object.keys(whole.headers || {}).map(code);
  return row(
    code(status),
    prose(whole.description),
    contentOf(whole.content),
    headers.length ? ["with ", ...joined(headers, ", ")] : [],
  );
}

/**
 * Renders the success responses, with the other responses in a collapsed section.
 * @param {OpenApi.Document} api
 * @param {OpenApi.Operation} operation
 */
function answersOf(api, { responses }) {
  /** @param {string[]} statuses */
  const rows = (statuses) =>
    table(
      statuses.map((each) => responseRow(api, [each, responses[each]])),
      "answers",
    );
  const statuses = Object.keys(responses);
  const problems = statuses.filter((status) => status >= "400");
  const summary = make("summary", {}, `Problems: ${problems.join(", ")}`);
  return [
    rows(statuses.filter((status) => status < "400")),
    make("details", {}, summary, rows(problems)),
  ];
}

/**
 * @param {OpenApi.Document} api
 * @param {OpenApi.Route} route
 */
function operationArticle(api, { method, path, operation }) {
  const id = operation.operationId;
  const article = make(
    "article",
    { id },
    make(
      "h3",
      {},
      make("span", { class: `method ${method}` }, method),
      make("a", { href: `#${id}` }, code(path)),
    ),
    make("p", {}, prose(operation.summary)),
    make("p", {}, prose(operation.description)),
    make("p", { class: "soft" }, rolesOf(operation)),
  );
  if (operation.parameters.length > 0) {
    const rows = operation.parameters.map(parameterRow);
    article.append(make("h4", {}, "Parameters"), table(rows, "members"));
  }
  if (operation.requestBody) {
    const { content, description } = operation.requestBody;
    article.append(
      make("h4", {}, "Body"),
      make("p", {}, contentOf(content)),
      make("p", { class: "soft" }, description),
    );
  }
  article.append(make("h4", {}, "Answers"), ...answersOf(api, operation));
  const example = exampleOf({ method, path, operation });
  if (example) {
    article.append(make("h4", {}, "Try it"));
    if (example.note) article.append(make("p", { class: "note" }, prose(example.note)));
    article.append(command(example.command, operation.summary));
  }
  return article;
}

/**
 * Renders a command with a copy button.
 * @param {string} text
 * @param {string} what
 */
function command(text, what) {
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    button.textContent = "Copied";
  };
  const button = make(
    "button",
    { type: "button", click: copy, "aria-label": `Copy: ${what}` },
    "Copy",
  );
  return make(
    "div",
    { class: "example" },
    textBlock("Command", text),
    navigator.clipboard && button,
  );
}

/**
 * @param {OpenApi.Document} api
 * @param {string} tag
 */
function operationsOf(api, tag) {
  return Object.entries(api.paths).flatMap(([path, item]) =>
    methods
      .filter((method) => item[method]?.tags.includes(tag))
      .map((method) => ({ method, path, operation: item[method] })),
  );
}

// --- The page

/**
 * @param {string} id
 * @param {string} title
 * @param {string} text
 * @param {Content} articles
 */
function section(id, title, text, articles) {
  return make(
    "section",
    { "aria-labelledby": id },
    make("h2", { id }, make("a", { href: `#${id}` }, title)),
    make("p", {}, prose(text)),
    articles,
  );
}

/**
 * @param {string} title
 * @param {string} id
 * @param {HTMLElement[]} links
 */
function contentsOf(title, id, links) {
  return [
    make("h2", {}, make("a", { href: `#${id}` }, title)),
    make(
      "ul",
      {},
      links.map((link) => make("li", {}, link)),
    ),
  ];
}

/** @param {OpenApi.Document} api */
function show(api) {
  const main = byId("content");
  const contents = byId("contents");
  byId("state").replaceWith(
    make(
      "p",
      { class: "soft" },
      "Version ",
      api.info.version,
      " · ",
      make("a", { href: "openapi.json" }, "openapi.json"),
    ),
    make("p", {}, prose(api.info.description)),
    section(
      "sign-in",
      "Sign in",
      "A request carries a token: `Authorization: Bearer TOKEN`. The administrator's is in `admin.token` " +
        "in the server's data directory, `/var/lib/vcpd` where vcpd was installed as a package. " +
        "The commands on this page work in bash after the lines below, on a mesh that has a node. " +
        "The last line makes curl trust the mesh's own authority, if it has one; leave it out behind a proxy with another certificate. " +
        "Each creates what it needs, changes nothing that was there before, and saves downloads in a new folder.",
      command(signIn(kAddress), "signing in"),
    ),
  );
  for (const { name, description } of api.tags) {
    const operations = operationsOf(api, name);
    const id = `tag-${name}`;
    const articles = operations.map((each) => operationArticle(api, each));
    main.append(section(id, name, description, articles));
    contents.append(
      ...contentsOf(
        name,
        id,
        operations.map(({ method, operation }) =>
          make(
            "a",
            { href: `#${operation.operationId}` },
            make("span", { class: `method ${method}` }, method),
            prose(operation.summary),
          ),
        ),
      ),
    );
  }
  const schemas = Object.entries(api.components.schemas);
  main.append(
    section(
      "schemas",
      "Schemas",
      "The data in requests and responses.",
      schemas.map(schemaArticle),
    ),
  );
  contents.append(
    ...contentsOf(
      "Schemas",
      "schemas",
      schemas.map(([name]) => make("a", { href: `#schema-${name}` }, name)),
    ),
  );
  // The URL fragment's target did not exist when the page was loaded.
  if (location.hash) document.getElementById(location.hash.slice(1))?.scrollIntoView();
}

// --- Search

/**
 * Returns an article's searchable text, without the errors that nearly all routes share.
 * @param {HTMLElement} article
 */
function ownText(article) {
  const parts = [...article.children].filter((part) => !part.matches("details, .example"));
  return parts
    .map((part) => part.textContent)
    .join(" ")
    .toLowerCase();
}

/**
 * Shows only the articles that contain every search word.
 * @param {string} text
 */
function search(text) {
  const words = text
    .toLowerCase()
    .split(/\s+/)
    .filter((word) => word);
  let found = 0;
  for (const article of document.querySelectorAll("article")) {
    const content = ownText(article);
    article.hidden = !words.every((word) => content.includes(word));
    if (!article.hidden) found += 1;
  }
  for (const item of byId("contents").querySelectorAll("li")) {
    const [link] = item.querySelectorAll("a");
    item.hidden = byId(decodeURIComponent(link.hash.slice(1))).hidden;
  }
  for (const part of byId("content").querySelectorAll("section")) {
    const articles = [...part.querySelectorAll("article")];
    part.hidden = words.length > 0 && articles.every((article) => article.hidden);
  }
  byId("found").textContent = words.length ? `${found} found` : "";
}

function startSearch() {
  const field = /** @type {HTMLInputElement} */ (byId("search"));
  field.addEventListener("input", () => search(field.value));
  document.addEventListener("keydown", (event) => {
    if (event.key !== "/" || event.target === field) return;
    event.preventDefault();
    field.focus();
  });
}

/** @returns {Promise<OpenApi.Document>} */
async function readDocument() {
  const answer = await reach("/openapi.json");
  if (!answer.ok) throw new Error(String(answer.status));
  return answer.json();
}

readDocument().then(
  (api) => {
    show(api);
    startSearch();
  },
  (error) => {
    byId("state").textContent = `openapi.json could not be read: ${messageOf(error)}`;
  },
);
