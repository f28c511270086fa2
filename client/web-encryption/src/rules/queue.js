// Outgoing device messages, kept until the server has accepted them.

import { contactOf, isWithin, queueOf, removeWhere } from "./records.js";

/** @typedef {import("./records.js").Transaction} Transaction */
/** @typedef {{ to: import("./records.js").Address, session: string, outcome: "taken" | "refused" | "dropped" }} Delivery */

/** Messages in one request, and bytes of them. */
const SENT_MAX = 100;
const SENT_BYTES = 48 * 1024;
/** A message that holds nothing up is given up after so many attempts. If its device comes back, it requests the keys that it lacks. */
export const ATTEMPTS_MAX = 40;
export const AGAIN_FIRST_MS = 2_000;
export const AGAIN_MOST_MS = 10 * 60_000;

/** The next request's messages, the oldest first. */
export async function unsent(/** @type {Transaction} */ tx) {
  const due = (await queueOf(tx)).filter((it) => !isWithin(tx, it.sinceMs, it.waitMs)).slice(0, SENT_MAX);
  let bytes = 0;
  return due
    .map(({ id, to, body }) => ({ id, user_id: to.user, device_id: to.device, sender_device_id: tx.me.device, body }))
    .filter((message, place) => (bytes += JSON.stringify(message).length) <= SENT_BYTES || place === 0);
}

/**
 * Records the server's response. Messages that it did not accept, or did not mention, are retried later. Resolves with what has
 * become of those that give a session.
 * @param {Transaction} tx
 * @param {string[]} ids
 * @param {{ id: string, status: string }[]} results
 */
export async function sent(tx, ids, results) {
  const queue = await queueOf(tx);
  const over = new Set();
  /** @type {Delivery[]} */
  const deliveries = [];
  for (const message of queue.filter((it) => ids.includes(it.id))) {
    const status = results.find((it) => it.id === message.id)?.status;
    if (status === "not_found") (await contactOf(tx, message.to.user)).isStale = true;
    message.sinceMs = tx.nowMs;
    message.waitMs = Math.min(AGAIN_MOST_MS, AGAIN_FIRST_MS * 2 ** message.attempts++);
    // A broken phone's queue stays full for good.
    if (status === "limit_reached" && message.holdsUp) Object.assign(message, { holdsUp: undefined, attempts: 1 });
    if (status === "ok" || status === "not_found" || (message.attempts >= ATTEMPTS_MAX && !message.holdsUp))
      over.add(message);
    const isRefused = status !== "not_found" && !message.holdsUp;
    const outcome = status === "ok" ? "taken" : isRefused && (over.has(message) ? "dropped" : "refused");
    if (message.gives && outcome) deliveries.push({ to: message.to, session: message.gives, outcome });
  }
  removeWhere(queue, (message) => over.has(message));
  return deliveries;
}

/**
 * Whether keys of this conversation have not reached the server yet. They are due at once.
 * @param {Transaction} tx
 * @param {string} conversation
 */
export async function hurry(tx, conversation) {
  const waiting = (await queueOf(tx)).filter((it) => it.holdsUp === conversation);
  for (const message of waiting) message.waitMs = 0;
  return waiting.length > 0;
}
