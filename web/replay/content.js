// SPDX-License-Identifier: Apache-2.0
// Checks that a folder has the content and the readable results that its receipts need, and names
// all other files.
import { contentPath } from "./folder.js";
import { kMaxBytes, parseList } from "./format.js";
import { readEach } from "./lanes.js";
import { isLitter } from "./litter.js";

/** Each listed file may also have a companion, such as the mark of a download. */
const kMaxOtherFiles = 100_000;

/**
 * Records the findings, and gives each task its lists of files.
 * @type {(checking: Checking, manifest: Manifest, tasks: ExportedTask[]) => Promise<void>}
 */
export async function checkContent(checking, manifest, tasks) {
  const check = new ContentCheck(checking, manifest, tasks);
  await readEach(checking, "Checking the files…", tasks, async (task) => {
    const hasResults = await check.hasResults(task);
    const hasInputs = task.obstacle !== "" || (await check.hasInputs(task));
    if (!hasResults || !hasInputs) task.obstacle = "a file that it needs is missing or differs";
  });
  check.nameOtherFiles();
}

class ContentCheck {
  #checking;
  /** The ids of the segments whose files only the next segment needs. */
  #handingOver;
  /** The names of the tasks whose results are not known. */
  #unread;
  /** @type {Map<string, Promise<{files?: ListedFile[], isWhole: boolean}>>} */
  #lists = new Map();

  /**
   * @param {Checking} checking
   * @param {Manifest} manifest
   * @param {ExportedTask[]} tasks
   */
  constructor(checking, manifest, tasks) {
    this.#checking = checking;
    this.#unread = new Set(manifest.tasks.map((entry) => entry.name));
    this.#handingOver = new Set(manifest.tasks.map((entry) => entry.continues));
    for (const { receipt } of tasks) {
      for (const link of receipt.sources ?? []) this.#handingOver.delete(link.task_id);
    }
  }

  /** @param {ExportedTask} task */
  async hasResults(task) {
    const { output, output_files: list } = task.receipt;
    const { name, task_id: id } = task.entry;
    const isListNeeded = list && !this.#handingOver.has(id);
    const { files, isWhole } = isListNeeded ? await this.#list(list) : { files: [], isWhole: true };
    if (files) this.#unread.delete(name);
    task.written = files ?? [];
    const found = [isWhole, await this.#hasContent(output)];
    if (output.size > 0) found.push(await this.#hasFile(`results/${name}.stdout`, output));
    for (const file of task.written) {
      found.push(await this.#hasFile(`results/${name}/${file.path}`, file));
    }
    return found.every(Boolean);
  }

  /** @param {ExportedTask} task */
  async hasInputs(task) {
    const { module_id: sha256, input, files: list } = task.receipt;
    const hasModule = await this.#hasFile(contentPath(sha256), { sha256, most: kMaxBytes.module });
    const hasInput = await this.#hasContent(input);
    if (!list || task.entry.continues) return hasModule && hasInput;
    const { files = [], isWhole } = await this.#list(list);
    task.given = files;
    return hasModule && hasInput && isWhole;
  }

  nameOtherFiles() {
    const { folder, findings } = this.#checking;
    for (const path of folder.ambiguous) {
      findings.differences.add(`${path}: the browser shows several files under this name`);
    }
    const others = folder.unused();
    const most = kMaxOtherFiles + folder.countListed();
    if (others.length > most) {
      findings.differences.add(`the folder has more than ${most} unlisted files`);
    }
    for (const path of others.slice(0, most)) {
      const [, name = ""] = path.match(/^results\/([\w-]+\/[\w-]+)(\.stdout$|\/)/) ?? [];
      if (path.startsWith("results/") && !isLitter(path, folder) && !this.#unread.has(name)) {
        findings.differences.add(`${path}: it is among the results, but no receipt lists it`);
      } else {
        findings.notes.add(`${path}: the folder does not list it, so it was not checked`);
      }
    }
  }

  /**
   * Checks a list and its content once, however many tasks share it.
   * @param {Check.Hashed} stated
   */
  #list(stated) {
    const key = `${stated.sha256} ${stated.size}`;
    const list = this.#lists.get(key) ?? this.#readList(stated);
    this.#lists.set(key, list);
    return list;
  }

  /** @param {Check.Hashed} stated */
  async #readList(stated) {
    const { folder, findings } = this.#checking;
    const path = contentPath(stated.sha256);
    const files = await findings.attempt(path, async () =>
      parseList(await folder.read(path, kMaxBytes.list, stated.sha256), stated),
    );
    let isWhole = files !== undefined;
    for (const file of files ?? []) isWhole = (await this.#hasContent(file)) && isWhole;
    return { files, isWhole };
  }

  /** @param {Check.Hashed} stated */
  async #hasContent(stated) {
    return stated.size === 0 || this.#hasFile(contentPath(stated.sha256), stated);
  }

  /**
   * @param {string} path
   * @param {{sha256: string, size?: number, most?: number}} expected
   */
  async #hasFile(path, expected) {
    const { folder, findings, signal } = this.#checking;
    signal.throwIfAborted();
    const compare = () => folder.compare(path, expected).then(() => true);
    return (await findings.attempt(path, compare)) ?? false;
  }
}
