// SPDX-License-Identifier: Apache-2.0
// The first steps that the overview suggests while a mesh is new.

import { make, makeButton, note } from "../dom.js";
import { inviteButtons } from "../nodes/invite.js";
import { runExample } from "../submit/run.js";
import { viewLink } from "../ui/links.js";

/** @type {(title: string, text: string, buttons: Content, otherwise: string) => Content} */
const step = (title, text, buttons, otherwise) =>
  make(
    "section",
    { class: "panel" },
    make("h2", {}, title),
    make("p", {}, text),
    buttons ? make("div", { class: "actions" }, buttons) : note(otherwise),
  );

/** @type {(session: Session, hasNodes: boolean) => Content} */
export const firstSteps = (session, hasNodes) => [
  step(
    hasNodes ? "✓ A node is online" : "Add a node",
    hasNodes
      ? "Each further machine or browser tab runs more tasks at once."
      : "Nodes run the tasks, and none takes work now. The quickest one to add is a tab of this browser.",
    inviteButtons(session),
    "An administrator can invite machines.",
  ),
  step(
    "Run a task",
    "The example counts primes. Every result comes with a receipt, which you can verify here.",
    session.maySubmit && [
      makeButton("Run an example", runExample, "main"),
      viewLink("submit", {}, "Run your own", "button"),
    ],
    "Your token can read, but cannot submit tasks.",
  ),
];
