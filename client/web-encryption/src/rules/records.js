// The records that several rules share. Others are described where they are used.

import { fromCrockford, internalUserId, isSameUser } from "../crypto/bytes.js";

/** @typedef {import("../storage/vault.js").Transaction} Transaction */
/** A device of a user. @typedef {{ user: string, device: string }} Address */

/**
 * Another device, with the keys that it had when it was first seen.
 * @typedef {object} Device
 * @property {string} id
 * @property {string | null} name
 * @property {string} identityKey
 * @property {string} signingKey
 * @property {"known" | "gone" | "refused"} state `refused`: its keys changed, or it did not sign them
 * @property {number} seenAtMs
 * @property {number} absentAtMs the last query that did not list it
 * @property {number} claimedAtMs when a key of it was last claimed
 * @property {boolean} isBroken it sent something that no session opens
 * @property {boolean} wasGone the server stopped listing it at some time
 * @property {boolean} [wasNeverListed] it is known only from its own letters
 * @property {number} told how many of this user's statements it was sent; -1: write to it even if there are none
 * @property {{ id: string, pickle: string, letters?: number }[]} sessions Olm sessions, the most recently used first.
 *   `letters` counts those to a recovery device
 */

/** An approval, or with `keeps` a removal. @typedef {{ by: string, of: string, keeps?: string[], signature: string }} Statement */

/** @typedef {{ id: string, signingKey: string, isCounted: boolean }} ComparedDevice */
/**
 * The devices of both users when their number was compared. `covered` is what the number covered, or `null` once it has
 * changed without signatures.
 * @typedef {{ own: ComparedDevice[], theirs: ComparedDevice[], covered: string | null }} Compared
 */

/**
 * @typedef {object} Contact a user, who may be this one
 * @property {string} user
 * @property {number | null} lookedAtMs when the server last listed the devices
 * @property {boolean} isStale
 * @property {Device[]} devices in the order of their ids, without this device
 * @property {Device} [recovery] the recovery device that the server lists
 * @property {string} [closedRecovery] the server's last `closed_recovery_id` for this user
 * @property {Statement[]} statements
 * @property {Compared | null} compared
 * @property {number} [acknowledgedAtMs] the user has been shown the devices that were seen until then
 */

/**
 * New messages of the conversation `holdsUp` wait until the server has taken or refused it. `gives` is the id of its session.
 * @typedef {{ id: string, to: Address, body: string, attempts: number, sinceMs: number, waitMs: number,
 *   holdsUp?: string, gives?: string }} Queued
 */

/** Users whose devices changed, and users who are no longer verified. @typedef {{ users: string[], unverified: string[] }} Changes */

/**
 * @param {Transaction} tx
 * @param {string} user
 * @returns {Promise<Contact>}
 */
export function contactOf(tx, user) {
  /** @type {Contact} */
  const initial = { user, lookedAtMs: null, isStale: false, devices: [], statements: [], compared: null };
  return tx.record(`user/${internalUserId(user)}`, initial);
}

/** @returns {Promise<Contact[]>} */
export async function allContacts(/** @type {Transaction} */ tx) {
  const contacts = await Promise.all(
    (await tx.keys("user/")).map((key) => tx.record(key, /** @type {Contact | null} */ (null))),
  );
  return contacts.filter((contact) => contact !== null);
}

/**
 * @param {Transaction} tx
 * @param {Address} address
 */
export async function deviceOf(tx, { user, device }) {
  return withRecovery(await contactOf(tx, user)).find((it) => it.id === device) ?? null;
}

/** A user's devices, and the recovery device. */
export const withRecovery = (/** @type {Contact} */ { devices, recovery }) =>
  recovery ? [...devices, recovery] : devices;

/** When a device was created, by its own word. */
export const createdAtMs = (/** @type {string} */ device) => Number(fromCrockford(device) >> 80n);

/**
 * `keyIds` has the ids of the unused one-time keys by their public keys, except those that an older version made.
 * @returns {Promise<{ pickle: string, fallbackAtMs?: number, keyIds?: Record<string, string>, signature?: string }>}
 */
export const accountOf = (/** @type {Transaction} */ tx) => tx.record("account", { pickle: "" });

/** Device messages that the server has not accepted yet, the oldest first. */
export const queueOf = (/** @type {Transaction} */ tx) => tx.record("queue", /** @type {Queued[]} */ ([]));

/** Users whose number was compared. */
export const comparedUsers = (/** @type {Transaction} */ tx) => tx.record("compared", /** @type {string[]} */ ([]));

/** Users with a device that may lack statements. */
export const untoldUsers = (/** @type {Transaction} */ tx) => tx.record("untold", /** @type {string[]} */ ([]));

/**
 * @param {string[]} users
 * @param {string} user
 */
export function addUser(users, user) {
  if (!users.includes(user)) users.push(user);
}

/** One spelling for each device, for the keys of records. */
export const nameOf = (/** @type {Address} */ { user, device }) => `${internalUserId(user)}/${device}`;

/**
 * @param {Address} one
 * @param {Address} other
 */
export const isSameDevice = (one, other) => one.device === other.device && isSameUser(one.user, other.user);

export const isKnown = (/** @type {Device} */ device) => device.state === "known";

/**
 * Whether a period is running. It is over if the clock was set back to before its start.
 * @param {Transaction} tx
 * @param {number} sinceMs
 * @param {number} lengthMs
 */
export const isWithin = ({ nowMs }, sinceMs, lengthMs) => nowMs >= sinceMs && nowMs < sinceMs + lengthMs;

/**
 * @template T
 * @param {T[]} list
 * @param {(item: T) => boolean} isRemoved
 */
export function removeWhere(list, isRemoved) {
  const kept = list.filter((item) => !isRemoved(item));
  list.length = 0;
  for (const item of kept) list.push(item);
}

/**
 * Appends, and returns the oldest items that had to go.
 * @template T
 * @param {T[]} list
 * @param {T} item
 * @param {number} max
 */
export function pushBounded(list, item, max) {
  list.push(item);
  return list.splice(0, Math.max(0, list.length - max));
}
