// Calls the REST API with the user's token, and renews the token if it is refused.

import { abortController, endpointOf, globalFetch } from "../environment.js";
import { CommandError, failure, lost } from "../errors.js";
import { deadline } from "./timers.js";

const TIMEOUT_MS = 30_000;

export const signedOut = () => failure("signed_out", "this user has no token");

/** The platform's `AbortSignal`.
 * @typedef {typeof globalThis extends { AbortSignal: { prototype: infer S } } ? S : { aborted: boolean,
 *   addEventListener(type: "abort", listener: () => void): void,
 *   removeEventListener(type: "abort", listener: () => void): void }} Cancellation
 */

export class Rest {
  #options;
  #core;
  /** Set by a wipe, after which the app's `token` callback may return the next user's token. */
  isClosed = false;
  /**
   * @type {{ ofSession: string | null, token: Promise<string | null> } | null} the token, shared by concurrent calls
   */
  #current = null;

  /**
   * @param {import("./options.js").ClientOptions} options
   * @param {{ connection: { token: string | null }, stoppedBy: string | null, installation: { id: string } }} core
   */
  constructor(options, core) {
    this.#options = options;
    this.#core = core;
  }

  /**
   * @param {string} method
   * @param {string} path
   * @param {object} [body]
   * @param {Cancellation} [signal]
   * @returns {Promise<any>}
   */
  request(method, path, body, signal) {
    return new Promise((resolve, reject) => {
      if (!path.startsWith("/v1/")) throw new TypeError(`the path must start with /v1/: ${path}`);
      if (signal?.aborted) throw lost();
      const controller = abortController();
      const init = { method, body: body && JSON.stringify(body), signal: controller?.signal };
      const end = () => {
        cancel();
        signal?.removeEventListener("abort", abort);
      };
      const abort = () => {
        end();
        controller?.abort();
        this.#current = null;
        reject(lost());
      };
      const cancel = deadline(TIMEOUT_MS, abort);
      signal?.addEventListener("abort", abort);
      this.#call(path, init)
        .finally(end)
        .then(resolve, (error) => {
          if (error instanceof CommandError) reject(error);
          else abort();
        });
    });
  }

  /**
   * The text of a file in the bucket.
   * @param {string} url
   * @returns {Promise<string>}
   */
  download(url) {
    return new Promise((resolve, reject) => {
      const fetch = this.#options.fetch ?? globalFetch();
      if (!fetch) throw lost();
      fetch(url, { method: "GET", headers: {} })
        .then(async (response) => (response.ok ? resolve(await response.text()) : reject(errorOf(response.status, ""))))
        .catch(() => reject(lost()))
        .finally(deadline(TIMEOUT_MS, () => reject(lost())));
    });
  }

  /**
   * @param {string} path
   * @param {{ method: string, body?: string }} init
   * @param {string | null} refused
   * @returns {Promise<unknown>}
   */
  async #call(path, init, refused = null) {
    const options = this.#options;
    if (this.isClosed || this.#core.stoppedBy === "wrong_user") throw signedOut();
    const ofSession = this.#core.connection.token;
    if (this.#current?.ofSession !== ofSession) {
      this.#current = { ofSession, token: Promise.resolve((!refused && ofSession) || options.token(refused)) };
    }
    const used = this.#current;
    const token = await used.token;
    if (token === null) {
      this.#current = null;
      throw signedOut();
    }
    const fetch = options.fetch ?? globalFetch();
    if (!fetch) throw lost();
    const url = `http${endpointOf(options.url).slice("ws".length, -"/v1/ws".length)}${path}`;
    const headers = {
      authorization: `Bearer ${token}`,
      "tertulia-installation": this.#core.installation.id,
      ...(init.body && { "content-type": "application/json" }),
    };
    const response = await fetch(url, { ...init, headers });
    const text = await response.text();
    if (response.ok) return JSON.parse(text || "null");
    const error = errorOf(response.status, text);
    if (response.status !== 401 || refused) throw error;
    if (this.#current === used) this.#current = null;
    return this.#call(path, init, error.code);
  }
}

function errorOf(/** @type {number} */ status, /** @type {string} */ text) {
  try {
    const problem = JSON.parse(text);
    if (problem.code) return new CommandError({ ...problem, message: problem.detail });
  } catch {
    // The body is not Tertulia's JSON, so a proxy has probably answered.
  }
  const retryable = status >= 500 || status === 429;
  return failure(retryable ? "unavailable" : "failed", `HTTP ${status}`, retryable);
}
