// SPDX-License-Identifier: Apache-2.0
// Makes the checks of docs/reference/export-folders.md that need no replay.
import { canonical, encode, hashed } from "../hashes.js";
import { requireCosigners, verifyEvidence } from "../receipts/evidence.js";
import { checkContent } from "./content.js";
import { Gap } from "./findings.js";
import { kDocuments, kMaxBytes, parseEvidence, parseManifest, whyNotReplayable } from "./format.js";
import { readEach } from "./lanes.js";
import { checkLinks } from "./links.js";
import { countInDoubt } from "./marks.js";

const kManifest = "manifest.json";

/** @param {{name: string, task_id: string}} row */
const labelOf = (row) => `${row.name} (task ${row.task_id})`;

/**
 * Records the findings, and returns the tasks whose receipts could be read.
 * @type {(checking: Checking, question: Question) => Promise<ExportedTask[]>}
 */
export async function verifyFolder(checking, { cited, policy }) {
  const { folder, findings } = checking;
  const manifest = await findings.attempt(kManifest, () => readManifest(checking, cited));
  if (!manifest) return [];
  findings.counts.tasks = manifest.tasks.length;
  for (const row of manifest.without_result) {
    findings.notes.add(`${labelOf(row)}: it has no result (${row.status})`);
  }
  for (const path of kDocuments) {
    const expected = { sha256: manifest.documents[path], most: kMaxBytes.document };
    await findings.attempt(path, async () => {
      await folder.compare(path, expected);
      if (path === "index.csv") findings.inDoubt = await countInDoubt(folder.open(path));
    });
  }
  const read = await readEach(checking, "Checking the receipts…", manifest.tasks, (entry) =>
    readTask(checking, entry, policy),
  );
  const tasks = read.filter((task) => task !== undefined);
  await checkContent(checking, manifest, tasks);
  await checkLinks(findings, tasks);
  return tasks;
}

/** @type {(checking: Checking, cited: string) => Promise<Manifest>} */
async function readManifest({ folder, findings }, cited) {
  if (!folder.has(kManifest)) {
    throw new Error(
      folder.has("export.unfinished")
        ? "it is missing, because the export is unfinished"
        : "it is missing; choose the folder that directly contains this file",
    );
  }
  const bytes = await folder.read(kManifest, kMaxBytes.manifest);
  findings.hash = (await hashed(bytes)).sha256;
  if (cited && cited !== findings.hash) throw new Error("it does not have the cited hash");
  return parseManifest(bytes);
}

/**
 * @param {Checking} checking
 * @param {ManifestEntry} entry
 * @param {Check.Policy} policy
 * @returns {Promise<ExportedTask | undefined>}
 */
function readTask({ folder, findings }, entry, policy) {
  const path = `receipts/${entry.task_id}.json`;
  return findings.attempt(path, async () => {
    const bytes = await folder.read(path, kMaxBytes.receipt, entry.sha256);
    const evidence = parseEvidence(bytes, entry.task_id);
    const { receipt } = evidence;
    const receiptId = (await hashed(encode(canonical(receipt)))).sha256;
    if (policy.keys.length > 0) {
      await findings.attempt(path, async () => {
        await verifyEvidence(evidence, policy.keys).catch(explainForFolder);
        await requireCosigners(evidence.checkpoint, policy);
        ++findings.counts.logged;
      });
    }
    const obstacle = whyNotReplayable(receipt);
    return { entry, label: labelOf(entry), receipt, receiptId, obstacle, given: [], written: [] };
  });
}

/** @param {Error} error */
function explainForFolder(error) {
  if (error.cause === "unsupported_browser") throw new Gap(error.message);
  if (error.cause === "unknown_signer") throw new Error("its log is not signed with your key");
  throw error;
}
