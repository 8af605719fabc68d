// SPDX-License-Identifier: Apache-2.0
// Starts the sandbox of web/tab from the worker and the core that are embedded in the page.
import { byId } from "../dom.js";
import { decode } from "../hashes.js";
import { Sandbox } from "../tab/sandbox.js";

// A worker from a blob inherits the page's policy, so it can fetch and load nothing.
const kWorkerUrl = URL.createObjectURL(
  new Blob([byId("worker").textContent], { type: "text/javascript" }),
);

Reflect.get(globalThis, "trustedTypes")?.createPolicy("default", {
  createScriptURL: (/** @type {string} */ url) => (url === kWorkerUrl ? url : null),
});

/** Returns a sandbox, or throws an Error that says why there is none. */
export async function openSandbox() {
  const core = decode(byId("core").textContent);
  if (core.length === 0) {
    throw new Error("This page was built without the sandbox; use the page of a release");
  }
  return Sandbox.start(kWorkerUrl, core);
}
