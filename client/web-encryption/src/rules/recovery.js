// The user's recovery device, whose keys follow from the backup's key (ADR 61).
//
// Approvals and removals name it by its identity key. Nobody can sign with that, so no chain of approvals leads on from it.

import { recoveryDeviceId, recoveryKeys } from "../crypto/recovery.js";
import { entryKeyInUse, offerAll, useBackup } from "./backup.js";
import { backupOf } from "./inbound.js";
import { contactOf, isWithin } from "./records.js";
import { approvedBy, isRemoved, signStatement } from "./statements.js";

/** @typedef {import("./records.js").Transaction} Transaction */
/** @typedef {import("../crypto/recovery.js").EntryKey} EntryKey */
/** A backup as the server has it, with its key. @typedef {{ body: string, entryKey: EntryKey }} OpenBackup */

const SEEN_PRECISION_MS = 3_600_000;

/**
 * @param {Transaction} tx
 * @param {OpenBackup} backup
 */
export async function recoveryAccount(tx, { body, entryKey }) {
  const account = await tx.vodozemac.call("accountFrom", await recoveryKeys(entryKey));
  return { ...account, address: { user: tx.me.user, device: await recoveryDeviceId(body) } };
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

/** Whether a device has signed the removal of that recovery device. The backup's secret is no longer to be used then. */
export async function isRecoveryRemoved(/** @type {Transaction} */ tx) {
  const key = await ownRecoveryKey(tx);
  return key !== undefined && isRemoved(await contactOf(tx, tx.me.user), key);
}

/**
 * The same for the backup with this key.
 * @param {Transaction} tx
 * @param {EntryKey} entryKey
 */
export const isRetired = async (tx, entryKey) =>
  isRemoved(await contactOf(tx, tx.me.user), await identityKeyOf(tx, entryKey));

/** The backup that was in use last, while none is. `accepted` is the recovery device of one that the user has made since. */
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

/** Whether this recovery device of the user's may be somebody else's: whoever can sign in can replace the backup. */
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
 * Uses a backup, unless it is retired. It signs the removal of the last backup's recovery device, whatever the server says of
 * that: this device's approval of it would otherwise still count.
 * @param {Transaction} tx
 * @param {EntryKey} entryKey
 * @param {Parameters<typeof useBackup>[2]} details
 */
export async function switchBackup(tx, entryKey, details) {
  if (await isRetired(tx, entryKey)) return;
  const last = (await ownRecoveryKey(tx)) ?? (await formerBackupOf(tx))?.identityKey;
  const isOther = last && last !== (await identityKeyOf(tx, entryKey));
  if (isOther && !isRemoved(await contactOf(tx, tx.me.user), last)) await signStatement(tx, last, []);
  tx.put("former-backup", undefined);
  await useBackup(tx, entryKey, details);
}

/** Whether the server lists another recovery device of this user than that one: it lies, or the backup was replaced. */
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

/**
 * Signs the removal of the recovery device of a backup that this device has replaced, and may never have used.
 * @param {Transaction} tx
 * @param {EntryKey | null} entryKey without it, the one that the server has listed is removed
 */
export async function removeRecovery(tx, entryKey) {
  const { devices, recovery } = await contactOf(tx, tx.me.user);
  const key = entryKey ? await identityKeyOf(tx, entryKey) : recovery?.identityKey;
  // The server could list a device's signing key as one.
  if (key && ![tx.identity, ...devices].some((it) => it.signingKey === key)) await signStatement(tx, key, []);
}
