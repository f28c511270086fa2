// Inbound Megolm sessions, which decrypt others' messages and this device's own, and those that are missing.

import { internalUserId, isSameUser } from "../crypto/bytes.js";
import { createdAtMs, isSameDevice, nameOf, pushBounded, removeWhere } from "./records.js";

/** @typedef {import("../crypto/vodozemac.js").InboundSession} InboundSession */
/** @typedef {import("./records.js").Address} Address */
/** @typedef {import("./records.js").Transaction} Transaction */
/** @typedef {{ owner: Address, conversation: string }} Origin */
/**
 * Only sessions that are `isValued` are backed up. Anybody may send any number, so those of other users are valued within a
 * budget, while they are `isUnused`, and otherwise once they have decrypted a message. One that `isRestored` came from the backup
 * or the recovery device, where whoever has the secret could have put it.
 * @typedef {Origin & InboundSession & { isValued: boolean, isUnused?: boolean, isRestored?: boolean }} Inbound
 */
/**
 * @typedef {object} MissingState
 * @property {string} id
 * @property {number} times how often it was requested
 * @property {number} sinceMs
 * @property {number | null} waitMs `null` while it is not to be requested
 * @property {boolean} [isOlder] a message of it is older than this device
 * @property {boolean} [isHeld] the user has blocked its owner
 * @property {boolean} [isFound] those who were asked have yet to be notified that it has come
 */
/** @typedef {Origin & MissingState} Missing */

/** Each record under this prefix, followed by a session's key, marks that session for the backup. */
export const TO_BACK_UP = "to-back-up/";
/** A session may be on its way, so it is not requested earlier. */
export const GRACE_MS = 2_000;
/** Above it the oldest are forgotten, and requested again when their messages are read. */
const MISSING_MAX = 1_000;
/** The budget of unused sessions in the backup: of one other user, and of all. The second limits only strangers. */
export const UNUSED_OF_ONE_MAX = 1_000;
export const UNUSED_MAX = 20_000;

export const missingOf = (/** @type {Transaction} */ tx) => tx.record("missing", /** @type {Missing[]} */ ([]));

/**
 * The backup in use. `identityKey` is that of its recovery device. `unconfirmed` is its secret, until the user has saved that.
 * It and `key` are sealed with the hidden key.
 * @typedef {{ id: string, key: string, identityKey?: string, isSupplied?: boolean, unconfirmed?: string }} BackupInUse
 */

export const backupOf = (/** @type {Transaction} */ tx) =>
  tx.record("backup", /** @type {BackupInUse | null} */ (null));

/**
 * Another user's device can choose any session id, so the key names the owner too.
 * @param {Address} owner
 * @param {string} id
 */
export const inboundKey = (owner, id) => `inbound/${nameOf(owner)}/${id}`;

/**
 * @param {Transaction} tx
 * @param {string} key
 */
export const inboundAt = (tx, key) => tx.record(key, /** @type {Inbound | null} */ (null));

/**
 * Keeps a session, unless one that reaches as far back is held. One from its owner confirms or replaces a restored one.
 * Resolves with whether it decrypts anything new.
 * @param {Transaction} tx
 * @param {Origin} origin
 * @param {InboundSession} session
 * @param {{ isRestored?: boolean }} [source]
 */
export async function keepInbound(tx, origin, session, { isRestored = false } = {}) {
  const key = inboundKey(origin.owner, session.id);
  const held = await inboundAt(tx, key);
  const isConfirmed = held?.isRestored && !isRestored;
  const fits = held?.conversation === origin.conversation;
  if (held && !isConfirmed && (!fits || session.firstIndex >= held.firstIndex)) return false;
  const merged =
    held && fits && (await tx.vodozemac.attempt("mergeMegolm", { pickle: held.pickle, other: session.pickle }));
  if (held && !merged && !isConfirmed) return false;
  /** @type {Inbound} */
  const inbound = { isValued: false, ...held, ...origin, ...(merged || session) };
  inbound.isRestored = isRestored && (!held || held.isRestored);
  tx.put(key, inbound);
  if (merged && merged.firstIndex === held.firstIndex) return false;
  if (inbound.isValued) await toBackup(tx, inbound);
  else await offer(tx, inbound);
  const missing = await missingOf(tx);
  const wanted = missing.find((it) => it.id === session.id && isSameDevice(it.owner, origin.owner));
  if (wanted?.times && (wanted.isOlder || isRestored)) Object.assign(wanted, { isFound: true, waitMs: 0 });
  else removeWhere(missing, (it) => it === wanted);
  return true;
}

/**
 * @param {Transaction} tx
 * @param {Inbound} inbound
 */
async function toBackup(tx, inbound) {
  inbound.isValued = true;
  if (await backupOf(tx)) tx.put(TO_BACK_UP + inboundKey(inbound.owner, inbound.id), true);
}

/**
 * The numbers of unused sessions that are valued: this user's, and all. A user who `hasWritten` is no stranger.
 * @param {Transaction} tx
 * @param {string} user
 * @returns {Promise<{ count: number, hasWritten?: boolean }[]>}
 */
const unusedOf = async (tx, user) => [
  await tx.record(`unused/${internalUserId(user)}`, { count: 0 }),
  await tx.record("unused", { count: 0 }),
];

/**
 * Values a session that has not decrypted anything, if it is the user's own or the budget allows.
 * @param {Transaction} tx
 * @param {Inbound} inbound
 */
export async function offer(tx, inbound) {
  if (!isSameUser(inbound.owner.user, tx.me.user)) {
    const [ofOne, ofAll] = await unusedOf(tx, inbound.owner.user);
    if (ofOne.count >= UNUSED_OF_ONE_MAX || (ofAll.count >= UNUSED_MAX && !ofOne.hasWritten)) return;
    for (const unused of [ofOne, ofAll]) unused.count++;
    inbound.isUnused = true;
  }
  await toBackup(tx, inbound);
}

/**
 * Values a session outside the budget.
 * @param {Transaction} tx
 * @param {Inbound} inbound
 */
export async function value(tx, inbound) {
  if (inbound.isUnused) for (const unused of await unusedOf(tx, inbound.owner.user)) unused.count--;
  delete inbound.isUnused;
  (await unusedOf(tx, inbound.owner.user))[0].hasWritten = true;
  if (!inbound.isValued) await toBackup(tx, inbound);
}

/**
 * @param {Transaction} tx
 * @param {Origin} origin
 * @param {string} id
 * @param {number} sentAtMs the time of the message that needs it
 */
export async function noteMissing(tx, origin, id, sentAtMs) {
  if (isSameDevice(origin.owner, tx.me)) return;
  const missing = await missingOf(tx);
  const isOlder = sentAtMs < createdAtMs(tx.me.device);
  const held = missing.find((it) => it.id === id && isSameDevice(it.owner, origin.owner));
  if (held && !held.isFound && (held.isOlder || !isOlder)) return;
  removeWhere(missing, (it) => it === held);
  pushBounded(missing, { ...origin, id, times: 0, sinceMs: tx.nowMs, waitMs: GRACE_MS, isOlder }, MISSING_MAX);
}
