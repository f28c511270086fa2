// The entries of the key backup. Each is one session, sealed with the backup's key and bound to the user, the backup
// and the session.

import { internalUserId } from "tertulia-client";

import { aesKey, seal, unseal } from "../crypto/aes.js";
import { isId, isUser, parsed, utf8 } from "../crypto/bytes.js";
import { TO_BACK_UP, backupOf, inboundAt, inboundKey, keepInbound, offer, value } from "./inbound.js";

/** @typedef {import("../crypto/bytes.js").Bytes} Bytes */
/** @typedef {import("../crypto/recovery.js").EntryKey} EntryKey */
/** @typedef {import("./records.js").Transaction} Transaction */
/** @typedef {{ id: string, body: string }} Entry */

/** Like `TO_BACK_UP`, for sessions that did not fit in the full backup. They go into the next one. */
const NO_ROOM = "no-room/";
/** The secret of a backup that this device has asked the server to start. The response may never arrive. */
const BEGUN = "begun-backup";

/**
 * @param {Transaction} tx
 * @param {string} backup
 * @param {string} entry
 */
const about = (tx, backup, entry) => `tertulia/backup/v1 ${internalUserId(tx.me.user)} ${backup} ${entry}`;

/** A session that lacks its start has an id of its own, so that it never replaces a longer one. */
function entryId(/** @type {import("./inbound.js").Inbound} */ { id, owner, firstIndex }) {
  return `${id}.${internalUserId(owner.user)}.${owner.device}${firstIndex > 0 ? `.${firstIndex}` : ""}`;
}

/**
 * Backs up to this backup from now on, starting with all valued sessions; or with `null` to none.
 * @param {Transaction} tx
 * @param {EntryKey | null} entryKey
 * @param {{ stored?: Set<string>, isSupplied?: boolean, unconfirmed?: Bytes }} [details] `stored` has the ids of entries that the
 *   backup is known to have under this key. `unconfirmed` is its secret, which the user has yet to save
 */
export async function useBackup(tx, entryKey, { stored = new Set(), isSupplied = false, unconfirmed } = {}) {
  for (const key of [...(await tx.keys(TO_BACK_UP)), ...(await tx.keys(NO_ROOM))]) tx.put(key, undefined);
  if (!entryKey) return tx.put("backup", undefined);
  tx.put(BEGUN, undefined);
  const id = entryKey.backup;
  const kept = unconfirmed && { unconfirmed: await seal(tx.hiddenKey, unconfirmed, `unconfirmed ${id}`) };
  tx.put("backup", { id, key: await seal(tx.hiddenKey, entryKey.key, id), isSupplied, ...kept });
  for (const key of await tx.keys("inbound/")) {
    const inbound = await inboundAt(tx, key);
    if (inbound?.isValued && !stored.has(entryId(inbound))) tx.put(TO_BACK_UP + key, true);
  }
}

/** Values the unused sessions that an older version left out of the backup, as far as the budget allows. */
export async function offerAll(/** @type {Transaction} */ tx) {
  for (const key of await tx.keys("inbound/")) {
    const inbound = await inboundAt(tx, key);
    if (inbound && !inbound.isValued) await offer(tx, inbound);
  }
}

/** @returns {Promise<EntryKey | null>} */
export async function entryKeyInUse(/** @type {Transaction} */ tx) {
  const backup = await backupOf(tx);
  const key = backup && (await unseal(tx.hiddenKey, backup.key, backup.id));
  return key && { backup: backup.id, key };
}

/**
 * @param {Transaction} tx
 * @param {Bytes} secret
 */
export async function keepBegunSecret(tx, secret) {
  tx.put(BEGUN, { secret: await seal(tx.hiddenKey, secret, BEGUN) });
}

export async function begunSecret(/** @type {Transaction} */ tx) {
  const begun = await tx.record(BEGUN, /** @type {{ secret: string } | null} */ (null));
  return begun && unseal(tx.hiddenKey, begun.secret, BEGUN);
}

/** The secret of the backup in use, if the user has yet to save it. */
export async function unconfirmedSecret(/** @type {Transaction} */ tx) {
  const backup = await backupOf(tx);
  return backup?.unconfirmed ? unseal(tx.hiddenKey, backup.unconfirmed, `unconfirmed ${backup.id}`) : null;
}

/**
 * @param {Transaction} tx
 * @param {Bytes} secret
 */
export async function confirmSecret(tx, secret) {
  if ((await unconfirmedSecret(tx))?.every((byte, place) => byte === secret[place]))
    delete (await backupOf(tx))?.unconfirmed;
}

/** The number of sessions that are not backed up yet, or `null` if no backup is in use. */
export async function notInBackup(/** @type {Transaction} */ tx) {
  return (await backupOf(tx)) && (await tx.keys(TO_BACK_UP)).length + (await tx.keys(NO_ROOM)).length;
}

/**
 * Some sessions that are not backed up yet. Report the result with `settle`.
 * @param {Transaction} tx
 * @param {number} limit
 */
export async function toBeBackedUp(tx, limit) {
  const entryKey = await entryKeyInUse(tx);
  /** @type {{ keys: string[], entries: Entry[] }} */
  const batch = { keys: [], entries: [] };
  if (!entryKey) return batch;
  const sealing = await aesKey(entryKey.key);
  batch.keys = (await tx.keys(TO_BACK_UP, limit)).map((key) => key.slice(TO_BACK_UP.length));
  for (const key of batch.keys) {
    const inbound = await inboundAt(tx, key);
    if (!inbound) continue;
    const { owner, conversation, pickle, firstIndex } = inbound;
    const session_key = await tx.vodozemac.call("exportMegolm", { pickle, index: firstIndex });
    const entry = { conversation_id: conversation, sender_id: owner.user, device_id: owner.device, session_key };
    const id = entryId(inbound);
    batch.entries.push({ id, body: await seal(sealing, utf8(JSON.stringify(entry)), about(tx, entryKey.backup, id)) });
  }
  return batch;
}

/**
 * @param {Transaction} tx
 * @param {string[]} keys
 * @param {"stored" | "no_room"} outcome
 */
export async function settle(tx, keys, outcome) {
  for (const key of keys) {
    tx.put(TO_BACK_UP + key, undefined);
    tx.put(NO_ROOM + key, outcome === "no_room" ? true : undefined);
  }
}

/**
 * Imports the entries that these keys open. Resolves with the origin of each session that is new, and with the ids of
 * the entries that the first key opened.
 * @param {Transaction} tx
 * @param {EntryKey[]} keys
 * @param {Entry[]} entries
 */
export async function restore(tx, keys, entries) {
  const [origins, stored] = [/** @type {import("./inbound.js").Origin[]} */ ([]), /** @type {string[]} */ ([])];
  for (const { id, body } of entries) {
    let [plaintext, tried] = [/** @type {Uint8Array | null} */ (null), 0];
    for (; !plaintext && tried < keys.length; tried++)
      plaintext = await unseal(await aesKey(keys[tried].key), body, about(tx, keys[tried].backup, id));
    const entry = plaintext && parsed(new TextDecoder().decode(plaintext));
    if (!isId(entry?.conversation_id) || !isUser(entry.sender_id) || !isId(entry.device_id)) continue;
    const session = await tx.vodozemac.attempt("importMegolm", { sessionKey: entry.session_key });
    if (!session) continue;
    const origin = { owner: { user: entry.sender_id, device: entry.device_id }, conversation: entry.conversation_id };
    if (await keepInbound(tx, origin, session, { isRestored: true })) origins.push(origin);
    const inbound = await inboundAt(tx, inboundKey(origin.owner, session.id));
    if (inbound) await value(tx, inbound);
    if (tried === 1 && inbound?.firstIndex === session.firstIndex) stored.push(id);
  }
  return { origins, stored };
}
