// SPDX-License-Identifier: Apache-2.0
// Shows how results were really verified, beside what was requested.

import { make } from "../dom.js";

/** @param {Api.TaskInfo} task */
export const requestedOf = ({ verification }) =>
  verification.referee ? "refereed quorum" : verification.mode;

/** @type {Column<Work>} */
export const levelColumn = {
  name: "Verification",
  aside: true,
  cell: (work) =>
    "task_id" in work && [
      work.verification_level,
      work.verification.mode !== "none" &&
        make("div", {}, make("small", { class: "soft" }, `requested: ${requestedOf(work)}`)),
    ],
};
