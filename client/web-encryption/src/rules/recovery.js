// The user's recovery device, whose keys are derived from the backup's key (ADR 61).
//
// Approvals and removals refer to it by its identity key. That key cannot sign, so the recovery device cannot approve
// other devices.

import { closedRecoveryOf, readHeader, recoveryDeviceId, recoveryKeys } from "../crypto/recovery.js";
import { entryKeyInUse, notInBackup, offerAll, useBackup } from "./backup.js";
import { backupOf } from "./inbound.js";
import { contactOf, isWithin } from "./records.js";
import { approvedBy, isRemoved, signStatement } from "./statements.js";

/** @typedef {import("./records.js").Transaction} Transaction */
/** @typedef {import("../crypto/recovery.js").EntryKey} EntryKey */
/** A backup as the server has it, with its key. @typedef {{ body: string, entryKey: EntryKey }} OpenBackup */

const SEEN_PRECISION_MS = 3_600_000;
/** Shorter than a key, so that the server cannot have a device removed by showing its key as an id. */
const BACKUP_ID = /^[A-Za-z\d+/]{22}$/;

/**
 * The recovery device of the backup with this key. That of a paused or replaced backup is closed, and only its queue is left.
 * @param {Transaction} tx
 * @param {OpenBackup} backup
 */
export async function recoveryAccount(tx, { body, entryKey }) {
  const account = await tx.vodozemac.call("accountFrom", await recoveryKeys(entryKey));
  const device = closedRecoveryOf(readHeader(body), entryKey.backup) ?? (await recoveryDeviceId(body));
  return { ...account, address: { user: tx.me.user, device } };
}

/**
 * @param {Transaction} tx
 * @param {EntryKey} entryKey
 */
const identityKeyOf = async (tx, entryKey) =>
  (await tx.vodozemac.call("accountFrom", await recoveryKeys(entryKey))).identityKey;

/** The identity key of the recovery device of the backup in use, if there is one. */
async function ownRecoveryKey(/** @type {Transaction} */ tx) {
  const backup = await backupOf(tx);
  const entryKey = backup && !backup.identityKey && (await entryKeyInUse(tx));
  if (entryKey) backup.identityKey = await identityKeyOf(tx, entryKey);
  return backup?.identityKey;
}

/**
 * Whether a device has signed the pause of the current backup, or the removal of its recovery device. The backup is then
 * read, but not written.
 */
export async function isRecoveryRemoved(/** @type {Transaction} */ tx) {
  const [key, backup] = [await ownRecoveryKey(tx), await backupOf(tx)];
  if (key === undefined || !backup) return false;
  return isRemoved(await contactOf(tx, tx.me.user), key) || isPauseSigned(tx, backup.id);
}

/**
 * The number of sessions that cannot be restored from the backup, or `null` if none is in use. Those are all if it is paused
 * and its key is unconfirmed, because that key is not shown again.
 */
export async function notRestorable(/** @type {Transaction} */ tx) {
  const isClosed = (await backupOf(tx))?.unconfirmed && (await isRecoveryRemoved(tx));
  return isClosed ? (await tx.keys("inbound/")).length : notInBackup(tx);
}

/** Whether a device has signed the pause of the backup with this id. */
export const isPauseSigned = async (/** @type {Transaction} */ tx, /** @type {string} */ id) =>
  BACKUP_ID.test(id) && isRemoved(await contactOf(tx, tx.me.user), id);

/** Signs the pause of the backup with this id, as a removal of that id. It needs neither the backup's key nor its recovery device. */
export async function signPause(/** @type {Transaction} */ tx, /** @type {string} */ id) {
  if (BACKUP_ID.test(id) && !(await isPauseSigned(tx, id))) await signStatement(tx, id, []);
}

/** The id of the recovery device that the server lists, if its removal has been signed. */
export async function listedRemovedRecovery(/** @type {Transaction} */ tx) {
  const own = await contactOf(tx, tx.me.user);
  return own.recovery && isRemoved(own, own.recovery.identityKey) ? own.recovery.id : undefined;
}

/** Whether the server lists the recovery device of the backup with this header. */
export async function listsRecoveryOf(/** @type {Transaction} */ tx, /** @type {string} */ body) {
  return (await contactOf(tx, tx.me.user)).recovery?.id === (await recoveryDeviceId(body));
}

/**
 * Whether a device has signed the removal of the recovery device of the backup with this key.
 * @param {Transaction} tx
 * @param {EntryKey} entryKey
 */
export const isRetired = async (tx, entryKey) =>
  isRemoved(await contactOf(tx, tx.me.user), await identityKeyOf(tx, entryKey));

/**
 * The last backup that this device used, while it uses none. `accepted` is the recovery device id of a replacement that
 * the user has accepted.
 */
export const formerBackupOf = (/** @type {Transaction} */ tx) =>
  tx.record("former-backup", /** @type {{ id: string, identityKey: string, accepted?: string } | null} */ (null));

/** When this device last found the backup in use on the server. */
export const lastSeenOf = (/** @type {Transaction} */ tx) => tx.record("backup-seen", { atMs: 0 });

export async function noteSeen(/** @type {Transaction} */ tx) {
  const seen = await lastSeenOf(tx);
  if (!isWithin(tx, seen.atMs, SEEN_PRECISION_MS)) seen.atMs = tx.nowMs;
}

export async function acceptRecovery(/** @type {Transaction} */ tx, /** @type {string} */ id) {
  const former = await formerBackupOf(tx);
  if (former) former.accepted = id;
}

/** Whether this recovery device may belong to somebody else. Anyone who can sign in can replace the backup. */
export async function isInDoubt(/** @type {Transaction} */ tx, /** @type {string} */ id) {
  const former = await formerBackupOf(tx);
  return former ? former.accepted !== id : listsOtherRecovery(tx);
}

export async function leaveBackup(/** @type {Transaction} */ tx) {
  const backup = await backupOf(tx);
  if (backup) tx.put("former-backup", { id: backup.id, identityKey: await ownRecoveryKey(tx) });
  await useBackup(tx, null);
}

/**
 * Switches to a backup. Signs the removal of the previous backup's recovery device, whatever the server reports,
 * because this device's approval of it would otherwise stay valid. A retired backup is used as a paused one, unless
 * that would undo a replacement.
 * @param {Transaction} tx
 * @param {EntryKey} entryKey
 * @param {Parameters<typeof useBackup>[2]} details
 */
export async function switchBackup(tx, entryKey, details) {
  const isReturn = (await backupOf(tx)) || (await formerBackupOf(tx))?.id === entryKey.backup;
  if (isReturn && (await isRetired(tx, entryKey))) return;
  const last = (await ownRecoveryKey(tx)) ?? (await formerBackupOf(tx))?.identityKey;
  const isOther = last && last !== (await identityKeyOf(tx, entryKey));
  if (isOther && !isRemoved(await contactOf(tx, tx.me.user), last)) await signStatement(tx, last, []);
  tx.put("former-backup", undefined);
  await useBackup(tx, entryKey, details);
}

/**
 * Whether the server lists a recovery device other than the current backup's. Either the server lies, or the backup was
 * replaced.
 */
export async function listsOtherRecovery(/** @type {Transaction} */ tx) {
  const { recovery } = await contactOf(tx, tx.me.user);
  return recovery !== undefined && recovery.identityKey !== ((await ownRecoveryKey(tx)) ?? recovery.identityKey);
}

/**
 * Approves the recovery device, once.
 * @param {Transaction} tx
 * @param {{ identityKey: string }} account
 */
export async function approveRecovery(tx, { identityKey }) {
  const own = await contactOf(tx, tx.me.user);
  if (approvedBy(own, tx.identity.signingKey).includes(identityKey)) return;
  await signStatement(tx, identityKey);
  await offerAll(tx);
  own.isStale = true;
}

/** Signs the pause of the backup in use and the removal of its recovery device, unless that was done. */
export async function pauseOwn(/** @type {Transaction} */ tx) {
  const entryKey = await entryKeyInUse(tx);
  if (!entryKey) return;
  await signPause(tx, entryKey.backup);
  if (!(await isRetired(tx, entryKey))) await removeRecovery(tx, entryKey);
}

/**
 * Pauses the backup in use, the server's, and the one whose recovery device the server lists.
 * @param {Transaction} tx
 * @param {string | null} body the server's header
 */
export async function retireBackup(tx, body) {
  await pauseOwn(tx);
  await signPause(tx, readHeader(body ?? "")?.salt ?? "");
  await removeRecovery(tx, null);
}

/**
 * Signs the removal of the recovery device of a backup that this device has replaced or paused, and may never have used.
 * @param {Transaction} tx
 * @param {EntryKey | null} entryKey if `null`, the recovery device that the server has listed is removed
 */
export async function removeRecovery(tx, entryKey) {
  const { devices, recovery } = await contactOf(tx, tx.me.user);
  const key = entryKey ? await identityKeyOf(tx, entryKey) : recovery?.identityKey;
  // Never remove a real device: the server could list its signing key as the recovery device's key.
  if (key && ![tx.identity, ...devices].some((it) => it.signingKey === key)) await signStatement(tx, key, []);
}
