// SPDX-License-Identifier: Apache-2.0
// The keys that the user has pinned in this browser, and the form for them.

import { messageOf, ownName } from "../api.js";
import { labelled, make } from "../dom.js";
import { policyOf } from "./policy.js";

const kStorageKey = ownName("vcp.trust");

/** @returns {import("./policy.js").Pins} */
const loadPins = () => ({
  keys: "",
  witnesses: "",
  required: "",
  ...JSON.parse(localStorage.getItem(kStorageKey) ?? "{}"),
});

/**
 * Creates the form. `policy` reads its current values, so that unsaved keys are not ignored.
 * @param {() => void} changed Called whenever the user edits the form.
 */
export function makeTrustForm(changed) {
  const pins = loadPins();
  const keys = make("textarea", { rows: 2, spellcheck: "false" }, pins.keys);
  const witnesses = make("textarea", { rows: 2, spellcheck: "false" }, pins.witnesses);
  const required = make("input", { inputmode: "numeric", value: pins.required });
  const told = make("p", { role: "status" });
  const typed = () => ({
    keys: keys.value,
    witnesses: witnesses.value,
    required: required.value.trim(),
  });
  /** @param {Event} event */
  const submit = async (event) => {
    event.preventDefault();
    try {
      await policyOf(typed());
      localStorage.setItem(kStorageKey, JSON.stringify(typed()));
      told.textContent = "The keys are saved in this browser.";
    } catch (error) {
      told.textContent = messageOf(error);
    }
  };
  const form = make(
    "form",
    { class: "panel fields", submit, input: changed },
    labelled("Key of the log", keys, "As the operator gave it to you. One per line."),
    labelled("Keys of witnesses", witnesses, "As their operators gave them to you. One per line."),
    labelled("Witnesses that must have cosigned", required, "All of them, if this is empty."),
    make("button", { type: "submit" }, "Save these keys"),
    told,
  );
  return { element: form, policy: () => policyOf(typed()) };
}
