// SPDX-License-Identifier: Apache-2.0
// The types of the scripts in this folder. Only scripts/check-web reads this file.

interface Manifest {
  documents: Record<string, string>;
  tasks: ManifestEntry[];
  without_result: { task_id: string; name: string; status: string }[];
}

interface ManifestEntry {
  task_id: string;
  name: string;
  sha256: string;
  continues?: string;
}

interface ListedFile extends Check.Hashed {
  path: string;
}

/** A task whose receipt could be read. */
interface ExportedTask {
  entry: ManifestEntry;
  /** How findings name it. */
  label: string;
  receipt: Check.Json;
  receiptId: string;
  /** Why it cannot be replayed, or "". */
  obstacle: string;
  /** Its input and output files, if the folder has their lists. */
  given: ListedFile[];
  written: ListedFile[];
  /** The segment that continues it. */
  next?: ExportedTask;
}

/** What a task starts from. */
interface Start {
  files: ListedFile[];
  /** The content that the previous segment wrote, by its hash. */
  computed: Map<string, Bytes>;
  /** Where the clock of that segment stopped. */
  clockNs?: number;
}

/** What all steps of one check share. */
interface Checking {
  folder: import("./folder.js").Folder;
  findings: import("./findings.js").Findings;
  signal: AbortSignal;
  onProgress(stage: string, done: number, total: number): void;
}

/** What the user has asked for. */
interface Question {
  /** The cited hash, or "". */
  cited: string;
  policy: Check.Policy;
  replays: boolean;
  /** Infinity stands for all tasks. */
  sample: number;
}

interface Verdict {
  title: string;
  state: "holds" | "fails" | "open";
  text: string;
}

interface FolderReport {
  outcome: Verdict;
  verdicts: Verdict[];
  lists: { title: string; lines: string[] }[];
}
