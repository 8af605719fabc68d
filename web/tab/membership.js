// SPDX-License-Identifier: Apache-2.0
// Stores a tab's node name, token and totals. They are kept in localStorage, because it outlives
// the tab and workers cannot read it.
import { hex } from "../hashes.js";

const KEY_PREFIX = "vcp.tab.";

/** In sessionStorage, this has the key of the membership that this tab used before a reload. */
const OWN_KEY = "vcp.tab";

/** A tab that has not saved its membership for this long is gone. */
const IN_USE_MS = 20_000;

/** @param {number} bytes */
export const randomHex = (bytes) => hex(crypto.getRandomValues(new Uint8Array(bytes)));

const THIS_PAGE = randomHex(8);

export class Membership {
  /** It is also the idempotency key, with which a lost response can be asked for again. */
  key;
  record;

  /**
   * Returns the membership with which this tab continues, or a new one that has no token yet. One
   * that another tab is using is taken only if the invitation has no place for a new one.
   * @param {string} secret
   * @param {boolean} hasPlace
   */
  static choose(secret, hasPlace) {
    const known = Membership.#all().filter((each) => each.record.secret === secret);
    const ownKey = unlessRefused(() => sessionStorage.getItem(OWN_KEY));
    const found =
      known.find((each) => each.key === ownKey) ??
      known.find((each) => !each.isInUseElsewhere) ??
      (hasPlace ? undefined : known[0]);
    const record = { secret, name: "", token: "", inviter: "", cores: 0, tasks: 0, busyMs: 0 };
    return found ?? new Membership(KEY_PREFIX + randomHex(16), record);
  }

  static #all() {
    const keys = unlessRefused(() => Object.keys(localStorage)) ?? [];
    return keys.flatMap((key) => {
      const record = key.startsWith(KEY_PREFIX) && read(key);
      return record ? [new Membership(key, record)] : [];
    });
  }

  /** Returns whether the browser lets this page store anything. */
  static canBeStored() {
    return unlessRefused(() => localStorage.length) !== undefined;
  }

  /**
   * @param {string} key
   * @param {MembershipRecord} record
   */
  constructor(key, record) {
    this.key = key;
    this.record = record;
  }

  /** Whether this browser has joined, or has asked to and not heard the answer. */
  get exists() {
    return this.record.name !== "";
  }

  get isInUseElsewhere() {
    const { user = THIS_PAGE, usedAt = 0 } = read(this.key) ?? {};
    return user !== THIS_PAGE && Math.abs(Date.now() - usedAt) < IN_USE_MS;
  }

  /** Takes the membership for this page, with whatever other tabs have added to it. */
  claim() {
    this.record = { ...(read(this.key) ?? this.record), user: THIS_PAGE, usedAt: Date.now() };
    unlessRefused(() => sessionStorage.setItem(OWN_KEY, this.key));
    if (this.exists) this.#write();
  }

  /** @param {Partial<MembershipRecord>} changes */
  save(changes = {}) {
    Object.assign(this.record, { usedAt: Date.now() }, changes);
    if (this.exists && !this.isInUseElsewhere) this.#write();
  }

  release() {
    this.save({ usedAt: 0 });
  }

  forget() {
    unlessRefused(() => localStorage.removeItem(this.key));
    this.key = KEY_PREFIX + randomHex(16);
    Object.assign(this.record, { name: "", token: "", tasks: 0, busyMs: 0 });
  }

  #write() {
    unlessRefused(() => localStorage.setItem(this.key, JSON.stringify(this.record)));
  }
}

/**
 * @param {string} key
 * @returns {MembershipRecord | undefined}
 */
function read(key) {
  return unlessRefused(() => JSON.parse(localStorage.getItem(key) ?? "null")) ?? undefined;
}

/**
 * Uses the browser's storage, which throws if it is full or the visitor has blocked it.
 * @template T
 * @param {() => T} use
 */
export function unlessRefused(use) {
  try {
    return use();
  } catch {
    return undefined;
  }
}
