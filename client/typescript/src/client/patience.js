// Waiting, and repeating what failed for a reason that passes.

import { asError } from "../errors.js";

const BACKOFF_FIRST_MS = 400;
const BACKOFF_MAX_MS = 15_000;

/** Full jitter: anything from 0 to a limit that doubles with each attempt. */
export function fullJitterMs(/** @type {number} */ attempt) {
  return Math.random() * Math.min(BACKOFF_MAX_MS, BACKOFF_FIRST_MS * 2 ** attempt);
}

/** The pause before a retry. A delay that the server names is its least, and repeated refusals lengthen it. */
export function retryDelayMs(/** @type {{ retryAfterMs?: number }} */ { retryAfterMs = 0 }, /** @type {number} */ attempt) {
  return retryAfterMs + fullJitterMs(attempt);
}

/**
 * Repeats a command until it works, is refused for good, or the connection goes.
 * @template T
 * @param {() => Promise<T>} attempt
 * @returns {Promise<T>}
 */
export async function patiently(attempt) {
  for (let attempts = 0; ; attempts++) {
    try {
      return await attempt();
    } catch (thrown) {
      const error = asError(thrown);
      if (!error.retryable || error.code === "lost") throw error;
      await sleep(retryDelayMs(error, attempts));
    }
  }
}

/** @returns {Promise<void>} */
export const sleep = (/** @type {number} */ ms) => new Promise((resolve) => void setTimeout(resolve, ms));

/**
 * What nobody waits for is logged; a connection that went is no news.
 * @param {string} what
 * @param {unknown} thrown
 */
export function report(what, thrown) {
  const error = asError(thrown);
  if (error.code !== "lost") console.warn(`${what} failed:`, error.code ?? error.name, error.message);
}
