// The entries of the key backup. Each is one session, sealed with the backup's key and bound to the user, the backup
// and the session.

import { internalUserId } from "tertulia-client";

import { aesKey, seal, unseal } from "../crypto/aes.js";
import { isId, isUser, parsed, utf8 } from "../crypto/bytes.js";
import { TO_BACK_UP, backupOf, inboundAt, inboundKey, keepInbound, value } from "./inbound.js";

/** @typedef {import("../crypto/recovery.js").EntryKey} EntryKey */
/** @typedef {import("./records.js").Transaction} Transaction */
/** @typedef {{ id: string, body: string }} Entry */

/** Like `TO_BACK_UP`, for sessions that did not fit in the full backup. They go into the next one. */
const NO_ROOM = "no-room/";

/**
 * @param {Transaction} tx
 * @param {string} backup
 * @param {string} entry
 */
const about = (tx, backup, entry) => `tertulia/backup/v1 ${internalUserId(tx.me.user)} ${backup} ${entry}`;

/**
 * Backs up to this backup from now on, starting with all valued sessions; or with `null` to none.
 * @param {Transaction} tx
 * @param {EntryKey | null} entryKey
 */
export async function useBackup(tx, entryKey) {
  for (const key of [...(await tx.keys(TO_BACK_UP)), ...(await tx.keys(NO_ROOM))]) tx.put(key, undefined);
  if (!entryKey) return tx.put("backup", undefined);
  tx.put("backup", { id: entryKey.backup, key: await seal(tx.hiddenKey, entryKey.key, entryKey.backup) });
  for (const key of await tx.keys("inbound/")) if ((await inboundAt(tx, key))?.isValued) tx.put(TO_BACK_UP + key, true);
}

/** @returns {Promise<EntryKey | null>} */
export async function entryKeyInUse(/** @type {Transaction} */ tx) {
  const backup = await backupOf(tx);
  const key = backup && (await unseal(tx.hiddenKey, backup.key, backup.id));
  return key && { backup: backup.id, key };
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
    const id = `${inbound.id}.${internalUserId(owner.user)}.${owner.device}`;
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
 * Imports the entries that these keys open. Resolves with the conversation of each session that is new.
 * @param {Transaction} tx
 * @param {EntryKey[]} keys
 * @param {Entry[]} entries
 */
export async function restore(tx, keys, entries) {
  const conversations = [];
  for (const { id, body } of entries) {
    let plaintext = null;
    for (const { backup, key } of keys) plaintext ??= await unseal(await aesKey(key), body, about(tx, backup, id));
    const entry = plaintext && parsed(new TextDecoder().decode(plaintext));
    if (!isId(entry?.conversation_id) || !isUser(entry.sender_id) || !isId(entry.device_id)) continue;
    const session = await tx.vodozemac.attempt("importMegolm", { sessionKey: entry.session_key });
    if (!session) continue;
    const origin = { owner: { user: entry.sender_id, device: entry.device_id }, conversation: entry.conversation_id };
    if (await keepInbound(tx, origin, session)) conversations.push(origin.conversation);
    const inbound = await inboundAt(tx, inboundKey(origin.owner, session.id));
    if (inbound) await value(tx, inbound);
  }
  return conversations;
}
