// How much one request for a page asks for. A slow link gives up a connection whose answer does not arrive in time, and
// would do so again. So the size is halved after a loss, and grows back only while answers are quick.

import { monotonicMs } from "../environment.js";
import { asError } from "../errors.js";

const HALVINGS_MAX = 5;
/** An answer that took less leaves time for one of twice the size. */
const QUICK_MS = 3_000;

export class PageSize {
  #connection;
  #halvings = 0;

  /** @param {Pick<import("./connection.js").Connection, "isOnline" | "request">} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  /** The part of `limit` to ask for now. */
  of(/** @type {number} */ limit) {
    return Math.max(1, limit >> this.#halvings);
  }

  /** Sends a command, and learns from how it ends. */
  async request(/** @type {string} */ type, /** @type {object} */ query) {
    const [wasOnline, halvings, sentMs] = [this.#connection.isOnline, this.#halvings, monotonicMs()];
    try {
      const page = await this.#connection.request(type, query);
      if (monotonicMs() - sentMs < QUICK_MS) this.#halvings = Math.max(0, this.#halvings - 1);
      return page;
    } catch (error) {
      // Once for all that were lost with one connection.
      if (wasOnline && asError(error).code === "lost") this.#halvings = Math.min(HALVINGS_MAX, halvings + 1);
      throw error;
    }
  }
}
