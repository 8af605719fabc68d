// SPDX-License-Identifier: Apache-2.0
// Lets an administrator treat a node as caught, for example after finding bad memory in it.

import { path, post } from "../api.js";
import { make } from "../dom.js";
import { dangerButton } from "../ui/dialogs.js";
import { viewLink } from "../ui/links.js";
import { warning } from "./doubt.js";

/** @param {Api.DistrustedNode} node */
const outcomeOf = ({ node_id: id, was_caught: wasCaught, earlier_nodes: earlier }) => [
  make(
    "p",
    {},
    wasCaught
      ? `Nothing has changed, because the results that rest on ${id} were suspect already.`
      : `The results that rest on ${id} are now suspect.`,
  ),
  earlier > 0 &&
    warning(
      `The results of earlier nodes of this name are still trusted. If that was the same machine, run "vcp nodes distrust ${id} --earlier".`,
    ),
  make("p", {}, viewLink("suspect", {}, "Show the suspect results")),
];

/** @param {string} id */
export const distrustButton = (id) =>
  dangerButton("Distrust", {
    title: `Distrust ${id}`,
    text: "The node is treated as if it had been caught with a wrong result. It goes on probation, and the results of all owners that rest on its word become suspect until they are checked or repaired. This cannot be undone.",
    verb: "Distrust the node",
    act: async () => outcomeOf(await post(path("nodes", id, "distrust"))),
  });
