// Requests to the router. The desk uses the routes under /v1/app, as an app's back end does.

import { internalUserId } from "../../elements/tertulia-client/model/ids.js";

const TIMEOUT_MS = 20_000;

/** A problem that the router reported, or with the code `offline`, no answer. */
export class Failure extends Error {
  constructor(/** @type {string} */ code, /** @type {string} */ detail) {
    super(detail);
    this.code = code;
  }
}

/** @typedef {Record<string, string | number | null | undefined>} Query */

/**
 * @param {string} method
 * @param {string} path
 * @param {{ query?: Query, body?: object, headers?: Record<string, string> }} [parts]
 */
export async function request(method, path, { query = {}, body, headers } = {}) {
  const given = Object.entries(query).flatMap(([name, value]) => (value ? [[name, String(value)]] : []));
  const url = given.length ? `${path}?${new URLSearchParams(given)}` : path;
  const response = await fetch(url, {
    method,
    headers: { "content-type": "application/json", ...headers },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch(() => null);
  const json = await response?.json().catch(() => null);
  if (response?.ok && json) return json;
  throw new Failure(json?.code ?? "offline", json?.detail ?? "");
}

/** A browser resolves `.` and `..` in a path even if they are escaped, so these users go by their internal ids. */
export const userPath = (/** @type {string} */ id) =>
  `/users/${id === "." || id === ".." ? `tertulia:${internalUserId(id)}` : encodeURIComponent(id)}`;
export const conversationPath = (/** @type {string} */ id) => `/conversations/${encodeURIComponent(id)}`;
export const reportPath = (/** @type {string} */ id) => `/reports/${encodeURIComponent(id)}`;

/** An idempotency key. `crypto.randomUUID` is missing on pages without TLS. */
export const newTempId = () => `desk-${crypto.getRandomValues(new BigUint64Array(2)).join("-")}`;

export class Api {
  #token;
  #signedOut;

  /**
   * @param {string} token
   * @param {(error: Failure) => void} signedOut
   */
  constructor(token, signedOut) {
    this.#token = token;
    this.#signedOut = signedOut;
  }

  /**
   * `reason` goes into the audit log.
   * @param {string} method
   * @param {string} path
   * @param {{ query?: Query, body?: object, reason?: string }} [parts]
   */
  async call(method, path, { reason, ...parts } = {}) {
    /** @type {Record<string, string>} */
    const headers = { authorization: `Bearer ${this.#token}` };
    if (reason) headers["tertulia-reason"] = encodeURIComponent(reason.toWellFormed());
    try {
      return await request(method, `/v1/app${path}`, { ...parts, headers });
    } catch (error) {
      if (error instanceof Failure && ["unauthorized", "token_expired"].includes(error.code)) this.#signedOut(error);
      throw error;
    }
  }

  get(/** @type {string} */ path, /** @type {Query} */ query = {}, reason = "") {
    return this.call("GET", path, { query, reason });
  }
}
