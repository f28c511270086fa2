// Inbound Megolm sessions, which decrypt others' messages and this device's own, and those that are missing.

import { isSameUser } from "../crypto/bytes.js";
import { isSameDevice, nameOf, pushBounded, removeWhere } from "./records.js";

/** @typedef {import("./records.js").Address} Address */
/** @typedef {import("./records.js").Transaction} Transaction */
/** @typedef {{ owner: Address, conversation: string }} Origin */
/**
 * Anybody may send any number of sessions, so those of other users become `isValued` only once they have decrypted a
 * message. Only valued sessions are backed up.
 * @typedef {Origin & import("../crypto/vodozemac.js").InboundSession & { isValued: boolean }} Inbound
 */
/** `waitMs` is `null` once it is requested no more. @typedef {Origin & { id: string, times: number, sinceMs: number, waitMs: number | null }} Missing */

/** Each record under this prefix, followed by a session's key, marks that session for the backup. */
export const TO_BACK_UP = "to-back-up/";
/** A session may be on its way, so it is not requested earlier. */
const GRACE_MS = 2_000;
/** Above it the oldest are forgotten, and requested again when their messages are read. */
const MISSING_MAX = 1_000;

export const missingOf = (/** @type {Transaction} */ tx) => tx.record("missing", /** @type {Missing[]} */ ([]));

/** The backup in use. `key` is sealed with the hidden key. */
export const backupOf = (/** @type {Transaction} */ tx) =>
  tx.record("backup", /** @type {{ id: string, key: string } | null} */ (null));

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
 * Keeps a session, unless one that reaches as far back is held. Resolves with whether it is new.
 * @param {Transaction} tx
 * @param {Origin} origin
 * @param {import("../crypto/vodozemac.js").InboundSession} session
 */
export async function keepInbound(tx, origin, session) {
  const key = inboundKey(origin.owner, session.id);
  const held = await inboundAt(tx, key);
  if (held && (held.conversation !== origin.conversation || session.firstIndex >= held.firstIndex)) return false;
  const longest = held
    ? await tx.vodozemac.attempt("mergeMegolm", { pickle: held.pickle, other: session.pickle })
    : session;
  if (!longest) return false;
  const inbound = { ...origin, ...longest, isValued: false };
  tx.put(key, inbound);
  if (held?.isValued || isSameUser(origin.owner.user, tx.me.user)) await value(tx, inbound);
  removeWhere(await missingOf(tx), (it) => it.id === session.id && isSameDevice(it.owner, origin.owner));
  return true;
}

/**
 * @param {Transaction} tx
 * @param {Inbound} inbound
 */
export async function value(tx, inbound) {
  if (inbound.isValued) return;
  inbound.isValued = true;
  if (await backupOf(tx)) tx.put(TO_BACK_UP + inboundKey(inbound.owner, inbound.id), true);
}

/**
 * @param {Transaction} tx
 * @param {Origin} origin
 * @param {string} id
 */
export async function noteMissing(tx, origin, id) {
  const missing = await missingOf(tx);
  if (isSameDevice(origin.owner, tx.me) || missing.some((it) => it.id === id && isSameDevice(it.owner, origin.owner)))
    return;
  pushBounded(missing, { ...origin, id, times: 0, sinceMs: tx.nowMs, waitMs: GRACE_MS }, MISSING_MAX);
}
