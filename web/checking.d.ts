// SPDX-License-Identifier: Apache-2.0
// The types of check.js and its modules. Only scripts/check-web reads this file.

declare namespace Check {
  // biome-ignore lint/suspicious/noExplicitAny: A receipt may hold anything until it is checked.
  type Json = Record<string, any>;

  interface Hashed {
    sha256: string;
    size: number;
  }

  /** The log keys and witnesses that the user trusts. */
  interface Policy {
    keys: import("./receipts/notes.js").Key[];
    witnesses: import("./receipts/notes.js").Key[];
    /** How many of the witnesses must have cosigned. */
    required: number;
    /** The maximum number of linked receipts to fetch. */
    maxLinks: number;
  }

  /** The values to compare a receipt with, named as in docs/reference/receipts.md. */
  interface Known {
    asked: Json;
    reported: Json;
    received: Json;
  }

  /** Returns the receipt of a task, or null if it no longer exists. */
  type Fetch = (task: string) => Promise<Api.Receipt | null>;

  interface Chain {
    weakest: { level: string; task: string; reason: string };
    /** The number of linked receipts that were requested. */
    links: number;
    bounded: boolean;
    /** The ids of the task and of the segments before it. */
    segments: string[];
    /** The receipt of the first segment, or of the task itself; null if it was not reached. */
    first: Json | null;
  }

  interface Scope {
    receipt: Json;
    receiptId: string;
    chain: Chain;
    /** The object that the compared value is a member of. */
    given: Json;
  }

  type Rule = (value: Json[string], scope: Scope) => boolean | null | Promise<boolean | null>;

  interface Report {
    cosigners: number;
    compared: string[];
    notCompared: string[];
    chain: Chain;
  }
}
