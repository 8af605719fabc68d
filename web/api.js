// SPDX-License-Identifier: Apache-2.0
// Calls the server's API with this tab's token.

import { causeOfOlderProblem } from "./released_words.js";

/** The path under which a proxy offers the server, such as `/vcp`. It is empty without one. */
const kSubpath = new URL("..", import.meta.url).pathname.slice(0, -1);
/** The server's URL as this browser reaches it, without a final slash. */
export const kAddress = location.origin + kSubpath;

/**
 * Returns where this browser reaches a path of the server.
 * @param {string} target Begins with a slash.
 */
export const served = (target) => kSubpath + target;

/**
 * Returns a name for storage or a channel that other meshes behind the same proxy do not use.
 * @param {string} name
 */
export const ownName = (name) => name + kSubpath;

const kTokenKey = ownName("vcp.token");
const kReadWaitMs = 30_000;

export const token = {
  get: () => sessionStorage.getItem(kTokenKey),
  /** @param {string} text */
  set: (text) => sessionStorage.setItem(kTokenKey, text),
  forget: () => sessionStorage.removeItem(kTokenKey),
};

// An error response from the server. `status` is 0 if the server did not respond.
export class Problem extends Error {
  /**
   * @param {number} status
   * @param {string} detail
   * @param {Api.Problem["errors"]} errors
   * @param {Api.Problem["cause"]} cause
   */
  constructor(status, detail, errors = [], cause = undefined) {
    super(detail, { cause });
    this.status = status;
    this.errors = errors;
  }
}

/**
 * Returns the message of a thrown value.
 * @param {unknown} error
 */
export function messageOf(error) {
  if (error instanceof Problem && error.errors.length > 0) {
    return error.errors.map((each) => `${each.pointer} ${each.detail}`.trim()).join("; ");
  }
  return error instanceof Error ? error.message : String(error);
}

/**
 * Returns the status with which the server refused a request, or 0 for any other error.
 * @param {unknown} error
 */
export const statusOf = (error) => (error instanceof Problem ? error.status : 0);

/** @typedef {Record<string, string | number | null | undefined>} Query Empty values are not sent. */

/** @param {(string | number)[]} parts */
export const path = (...parts) => parts.map(encodeURIComponent).join("/");

/**
 * Fetches a path of the server. A read gives up if no response begins in time. A change does not,
 * because it may be a long upload, and could still take effect.
 * @type {(target: string, options?: RequestInit) => Promise<Response>}
 */
export async function reach(target, { method = "GET", signal, ...options } = {}) {
  const late = new AbortController();
  const timer = method === "GET" ? setTimeout(() => late.abort(), kReadWaitMs) : undefined;
  try {
    const either = AbortSignal.any(signal ? [signal, late.signal] : [late.signal]);
    return await fetch(served(target), { method, signal: either, ...options });
  } catch (error) {
    if (signal?.aborted) throw error;
    throw new Problem(0, "The server is not responding.");
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Reads a public text of the server.
 * @param {string} target
 */
export async function readText(target) {
  const answer = await reach(target);
  if (!answer.ok) throw new Error(`The server answered ${answer.status} for ${target}.`);
  return (await answer.text()).trim();
}

/**
 * Sends a request to a path below /api/v1. Throws a Problem unless it succeeds. After a change,
 * the window gets the event `changed`.
 * @param {string} method
 * @param {string} target
 * @param {RequestInit & {query?: Query}} [options]
 */
export async function request(method, target, { query, headers, ...options } = {}) {
  const fields = new Headers(headers);
  if (token.get()) fields.set("Authorization", `Bearer ${token.get()}`);
  const asked = Object.entries(query ?? {}).flatMap(([name, value]) =>
    value ? [[name, String(value)]] : [],
  );
  const suffix = asked.length ? `?${new URLSearchParams(asked)}` : "";
  const answer = await reach(`/api/v1/${target}${suffix}`, { method, headers: fields, ...options });
  if (answer.ok && method !== "GET") dispatchEvent(new Event("changed"));
  if (answer.ok) return answer;
  /** @type {Partial<Api.Problem>} */
  const problem = await answer.json().catch(() => ({}));
  throw new Problem(
    answer.status,
    problem.detail ?? `The server answered ${answer.status}.`,
    problem.errors,
    problem.cause ?? causeOfOlderProblem(problem),
  );
}

/** This cannot match inside a string, where a backslash precedes each quotation mark. */
const kLargeGas = /("(?:gas|gas_used|interval_gas)":)(\d{16,})(?=[,}])/g;

/**
 * Parses a response. Gas above 2^53 becomes a decimal string, because a number would be rounded.
 * @param {string} text
 */
const parseResponse = (text) =>
  JSON.parse(
    text.replace(kLargeGas, (member, name, digits) =>
      Number.isSafeInteger(Number(digits)) ? member : `${name}"${digits}"`,
    ),
  );

/**
 * @template T
 * @param {string} target
 * @param {Query} [query]
 * @param {RequestInit} [options]
 * @returns {Promise<T>}
 */
export async function get(target, query, options) {
  return parseResponse(await (await request("GET", target, { query, ...options })).text());
}

/**
 * @template T
 * @param {string} target
 * @param {unknown} [body]
 * @param {RequestInit & {query?: Query}} [options]
 * @returns {Promise<T>}
 */
export async function post(target, body, options) {
  const sent =
    body === undefined
      ? {}
      : { body: JSON.stringify(body), headers: { "Content-Type": "application/json" } };
  return (await request("POST", target, { ...sent, ...options })).json();
}

/** @type {(target: string, query?: Query) => Promise<Response>} */
export const remove = (target, query) => request("DELETE", target, { query });

/** @type {(target: string, query?: Query, signal?: AbortSignal) => Promise<Blob>} */
export const download = async (target, query, signal) =>
  (await request("GET", target, { query, signal })).blob();

/**
 * Like `get`, but returns null if the resource does not exist or is not available yet.
 * @template T
 * @param {string} target
 * @param {Query} [query]
 * @returns {Promise<T | null>}
 */
export async function find(target, query) {
  try {
    return await get(target, query);
  } catch (error) {
    if ([404, 409].includes(statusOf(error))) return null;
    throw error;
  }
}

/**
 * Like `post`, with further members that are JSON already. Their numbers are sent unrounded.
 * @template T
 * @param {string} target
 * @param {object} members At least one.
 * @param {Record<string, string>} texts
 * @returns {Promise<T>}
 */
export function postText(target, members, texts) {
  const rest = Object.entries(texts).map(([name, text]) => `,"${name}":${text}`);
  return post(target, {}, { body: `${JSON.stringify(members).slice(0, -1)}${rest.join("")}}` });
}
