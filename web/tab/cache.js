// SPDX-License-Identifier: Apache-2.0
// Keeps modules and inputs across visits. It uses IndexedDB, which also pages without HTTPS have.
// Workers can read and write there too, so it holds no secret and its content is not trusted.

export const CACHE_BYTES = 512 << 20;

/** @type {Promise<IDBDatabase> | undefined} */
let database;

/**
 * Returns what is stored under the id, or undefined. Like all functions here, it never fails: a
 * browser may refuse storage, and a node works without it.
 * @param {string} id
 * @returns {Promise<Bytes | undefined>}
 */
export async function findCached(id) {
  /** @type {Bytes | undefined} */
  let bytes;
  await transact(async (contents, uses) => {
    const found = await resultOf(contents.get(id));
    if (!(found instanceof ArrayBuffer)) return;
    bytes = new Uint8Array(found);
    uses.put({ id, size: bytes.length, at: Date.now() }, id);
  });
  return bytes;
}

/**
 * Stores a whole buffer, and removes the least recently used content to make room.
 * @param {string} id
 * @param {Bytes} bytes
 */
export async function addToCache(id, bytes) {
  if (bytes.length > CACHE_BYTES) return;
  await transact(async (contents, uses) => {
    /** @type {{id: string, size: number, at: number}[]} */
    const stored = await resultOf(uses.getAll());
    let total = bytes.length;
    for (const each of stored.sort((a, b) => b.at - a.at)) {
      total += each.size;
      if (total <= CACHE_BYTES) continue;
      contents.delete(each.id);
      uses.delete(each.id);
    }
    contents.put(bytes.buffer, id);
    uses.put({ id, size: bytes.length, at: Date.now() }, id);
  });
}

export function clearCache() {
  return transact(async (contents, uses) => {
    contents.clear();
    uses.clear();
  });
}

/** @param {(contents: IDBObjectStore, uses: IDBObjectStore) => Promise<void>} change */
async function transact(change) {
  try {
    database ??= openDatabase();
    const transaction = (await database).transaction(["contents", "uses"], "readwrite");
    const ended = new Promise((resolve, reject) => {
      transaction.oncomplete = resolve;
      transaction.onabort = () => reject(transaction.error);
    });
    const stores = ["contents", "uses"].map((name) => transaction.objectStore(name));
    await Promise.all([change(stores[0], stores[1]), ended]);
  } catch (error) {
    database = undefined;
    console.warn("The cache does not work:", error);
  }
}

async function openDatabase() {
  const opening = indexedDB.open("vcp.tab", 1);
  opening.onupgradeneeded = () => {
    opening.result.createObjectStore("contents");
    opening.result.createObjectStore("uses");
  };
  return resultOf(opening);
}

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>}
 */
function resultOf(request) {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}
