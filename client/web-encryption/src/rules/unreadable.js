// Who cannot read messages that this user has sent: members who had no device to encrypt for, and those who have requested a
// session that they are not given.

import { internalUserId } from "../crypto/bytes.js";
import { pushBounded } from "./records.js";

/** @typedef {import("./records.js").Transaction} Transaction */
/**
 * @typedef {object} Unreadable
 * @property {string} id of a session of this user
 * @property {Record<string, { user: string, before: number, reports?: boolean }>} users each cannot read the messages below the
 *   index `before`. With `reports`, that says nothing of messages that are marked as read: another device may have the key
 * @property {number[]} sentAgain the indexes of the messages that were sent again
 */

/** An index above all of a session's. */
export const ALL = 2 ** 32 - 1;
/** Above it the oldest sessions are forgotten. */
const SESSIONS_MAX = 200;

export const unreadableOf = (/** @type {Transaction} */ tx) =>
  tx.record("unreadable", /** @type {Unreadable[]} */ ([]));

/**
 * @param {Transaction} tx
 * @param {string} id
 */
export const unreadableIn = async (tx, id) => (await unreadableOf(tx)).find((it) => it.id === id);

/**
 * Records that a user cannot read a session's messages below an index, and can read the others.
 * @param {Transaction} tx
 * @param {string} id
 * @param {string} user
 * @param {number} before
 * @param {{ reports?: boolean }} [source] one without `reports` takes that from the record for good
 */
export async function noteUnreadable(tx, id, user, before, { reports = false } = {}) {
  if (before === 0) return void delete (await unreadableIn(tx, id))?.users[internalUserId(user)];
  let session = await unreadableIn(tx, id);
  if (!session) pushBounded(await unreadableOf(tx), (session = { id, users: {}, sentAgain: [] }), SESSIONS_MAX);
  const earlier = session.users[internalUserId(user)] ?? { reports };
  session.users[internalUserId(user)] = { user, before, ...(reports && earlier.reports && { reports }) };
}
