// Creates and restores the key backup, and manages the user's recovery device: publishes it, and moves the sessions in
// its queue to the backup. A letter (a device-to-device message) in that queue is acknowledged only after its session
// is in the backup.
//
// A removed device may have the backup's key, so a removal pauses the backup until the key is replaced. Devices that
// receive the signed removal stop using the backup. A new backup header makes the server close the recovery device, so
// that no other sender encrypts for it either. Its queue stays, as that of a replaced backup does.

import {
  closedRecoveryOf,
  entryKeyOf,
  pausedBody,
  readHeader,
  recoveryDeviceId,
  withOlderKeys,
} from "../crypto/recovery.js";
import { codeOf, refused } from "../errors.js";
import { signedUpload } from "../rules/account.js";
import { notInBackup } from "../rules/backup.js";
import { backupOf } from "../rules/inbound.js";
import { approveRecovery, formerBackupOf, lastSeenOf, recoveryAccount } from "../rules/recovery.js";
import { isPauseSigned, isRecoveryRemoved, listedRemovedRecovery } from "../rules/recovery.js";

/** @typedef {import("../crypto/bytes.js").Bytes} Bytes */
/** @typedef {import("../crypto/recovery.js").EntryKey} EntryKey */
/**
 * The recovery device of a backup, and how far its queue was taken and acknowledged.
 * @typedef {{ backup: string, account: import("../rules/olm.js").RecoveryAccount, upTo: number, acknowledged: number }} Published
 */

export class Recovery {
  #parts;
  #backups;
  /** The recovery device, once it is published on this connection, or known to be closed. @type {Published | null} */
  #published = null;
  #isDue = true;
  /** The number of new sessions that `collect` has taken so far. */
  #collectedCount = 0;
  /** @type {Promise<unknown>} */
  #last = Promise.resolve();
  /** @type {boolean | Promise<void> | undefined} */
  #isLocked;
  /** Resolves once a new backup that this tab is starting has its recovery device. @type {Promise<unknown>} */
  started = Promise.resolve();

  /**
   * @param {import("./parts.js").SharedParts} parts
   * @param {import("./backups.js").Backups} backups
   */
  constructor(parts, backups) {
    this.#parts = parts;
    this.#backups = backups;
  }

  connected() {
    this.#published = null;
    this.backupChanged();
  }

  backupChanged() {
    this.#isLocked = undefined;
  }

  /** Whether the user has, or may have, a backup that this device does not use. Returns a promise while checking. */
  isLocked() {
    if (this.#isLocked !== undefined) return this.#isLocked;
    const { server, vault } = this.#parts;
    const check = async () => !(await vault.transact(backupOf)) && (await server.backup()) !== null;
    /** @type {Promise<void>} */
    const checking = check()
      .catch(() => true)
      .then((isLocked) => {
        if (this.#isLocked === checking) this.#isLocked = isLocked;
      });
    return (this.#isLocked = checking);
  }

  /** Whether the user's backup was made with a recovery key. Asks the server, unless this device uses the backup. */
  async hasRecoveryKey() {
    const inUse = await this.#parts.vault.transact(backupOf);
    if (inUse) return !inUse.isSupplied;
    const header = readHeader((await this.#parts.server.backup()) ?? "");
    return header !== null && !header.supplied;
  }

  /**
   * The server's backup, if it has replaced this device's and the user has not accepted that yet. `id` is the id of the
   * new backup's recovery device.
   */
  async replacement() {
    const former = await this.#parts.vault.transact(formerBackupOf);
    if (!former) return null;
    // The server may have no backup: the replacement may have been erased since.
    const body = (await this.#parts.server.backup()) ?? "";
    const id = await recoveryDeviceId(body);
    // The header's time can be forged to look like the user's own change. So use no time before this device last saw
    // its backup.
    const { atMs: seenAtMs } = await this.#parts.vault.transact(lastSeenOf);
    const atMs = Math.min(Math.max(readHeader(body)?.at_ms ?? Infinity, seenAtMs), Date.now());
    return id === former.accepted ? null : { id, atMs };
  }

  /** Whether the user's backup is paused. Asks the server, unless this device uses the backup. */
  async isPaused() {
    const { server, vault } = this.#parts;
    if (await vault.transact(backupOf)) return vault.transact(isRecoveryRemoved);
    const header = readHeader((await server.backup()) ?? "");
    return header !== null && (header.isPaused ?? vault.transact((tx) => isPauseSigned(tx, header.salt)));
  }

  /**
   * Pauses the backup at the server, if a device has signed that.
   * @param {{ isDue?: boolean }} [options] with `isDue`, it fetches the header even if the server lists no recovery device
   */
  async pause({ isDue = false } = {}) {
    const { exchange, notices, server, vault } = this.#parts;
    const listed = await vault.transact(listedRemovedRecovery);
    if (!isDue && !listed && !(await vault.transact(isRecoveryRemoved))) return;
    // This also detects whether another device has replaced the backup since.
    const inUse = await this.#backups.inUse();
    const body = inUse?.body ?? (await server.backup()) ?? "";
    const header = readHeader(body);
    if (header && !header.isPaused && (await vault.transact((tx) => isPauseSigned(tx, header.salt)))) {
      await server.beginBackup(pausedBody(header, await recoveryDeviceId(body)), body).catch((error) => {
        // Another device has paused or replaced it meanwhile.
        if (codeOf(error) !== "conflict") throw error;
      });
      if (!inUse) notices.announce({ backup: "paused" });
    }
    if (listed) await exchange.look([vault.me.user]);
  }

  /** Notes that letters may be waiting for the recovery device, so that the next `collect` fetches them. */
  expect() {
    this.#isDue = true;
  }

  /** Replaces any backup, also an unreadable one. With `isKept`, this device keeps the secret until the user has saved it. */
  async create(/** @type {Bytes} */ secret, { isKept = false } = {}) {
    const inUse = await this.#backups.inUse();
    await this.replace(secret, inUse ?? { body: await this.#parts.server.backup(), entryKey: null }, { isKept });
  }

  /**
   * @param {Bytes} secret
   * @param {{ body: string | null, entryKey: EntryKey | null }} replaced the old backup, with its key if known
   * @param {{ isSupplied?: boolean, isKept?: boolean }} [source] where the secret came from, and whether to keep it
   */
  async replace(secret, { body, entryKey }, source) {
    const { exchange, vault } = this.#parts;
    // Fetch the user's devices, to know which recovery device to remove, and whom to notify.
    if (body !== null) await exchange.look([vault.me.user]);
    if (body !== null && entryKey) {
      // Collect the old recovery device's queue first, so that the new backup gets its sessions.
      await this.#collectAll({ body, entryKey });
      await this.#backups.fill();
    }
    const starting = this.#backups.replace(secret, { body, entryKey }, source).then(() => this.#begin());
    this.started = starting.catch(() => {});
    await starting;
  }

  /**
   * Resolves with the number of sessions that were new.
   * @param {Bytes} secret
   * @param {{ isSupplied?: boolean }} [source] where the secret came from. The header records this too, but the server
   *   can forge the header
   */
  async restore(secret, source) {
    const body = await this.#parts.server.backup();
    if (body === null) throw refused("not_found", "there is no backup");
    const header = readHeader(body);
    if (!header) throw refused("too_new", "the backup cannot be read");
    const entryKey = await entryKeyOf(header, secret);
    if (!entryKey) throw refused("wrong_recovery_key", "the recovery key belongs to another backup");
    // Once the backup is in use, the background work may collect before `#begin` does.
    const collectedBefore = this.#collectedCount;
    let count = await this.#backups.restore(header, entryKey, source);
    await this.#begin();
    count += this.#collectedCount - collectedBefore;
    for (const older of await withOlderKeys(header, entryKey)) {
      if (older.backup !== header.salt && closedRecoveryOf(header, older.backup))
        count += await this.#collectAll({ body, entryKey: older });
    }
    return count;
  }

  /** Takes all sessions in a recovery device's queue. Resolves with the number that were new. */
  async #collectAll(/** @type {import("../rules/recovery.js").OpenBackup} */ backup) {
    const { exchange, vault } = this.#parts;
    const account = await vault.transact((tx) => recoveryAccount(tx, backup));
    return (await exchange.collect(account).catch(unlessNotFound))?.count ?? 0;
  }

  /** Starts the recovery device. The backup is already in use, so a failure is only reported, and retried later. */
  async #begin() {
    const { notices } = this.#parts;
    this.expect();
    await this.collect().catch((error) => notices.failed(error));
    notices.announce({ isBackupInUse: true });
  }

  /** Publishes the recovery device and takes its letters, if that is due. */
  collect() {
    const collected = this.#last.then(() => this.#collect());
    this.#last = collected.catch(() => {});
    return collected;
  }

  async #collect() {
    const { exchange, vault } = this.#parts;
    const backup = await vault.transact(backupOf);
    if (!backup) return;
    const isPublished = this.#published?.backup === backup.id;
    const published = isPublished ? this.#published : (this.#published = await this.#publish());
    if (!published || (isPublished && !this.#isDue)) return;
    this.#isDue = false;
    try {
      // Read this device's own queue first. A session received directly from its owner can be verified, and is handled
      // before any removal of that owner.
      await exchange.catchUp();
      const { upTo, count } = await exchange.collect(published.account, published.upTo);
      published.upTo = upTo;
      this.#collectedCount += count;
    } catch (error) {
      this.#published = null;
      // `not_found`: the recovery device was deleted with its backup, which another device has replaced. A paused
      // backup may never have had one.
      if (codeOf(error) !== "not_found") throw error;
      const inUse = await this.#backups.inUse();
      if (inUse?.entryKey.backup !== backup.id || inUse.isPaused) return;
      throw error;
    }
  }

  /** Erases the collected letters from the server, once all sessions are in the backup. */
  async acknowledge() {
    const { server, vault } = this.#parts;
    const published = this.#published;
    if (!published || published.upTo === published.acknowledged) return;
    const { backup, account, upTo } = published;
    if (!(await vault.transact(async (tx) => (await backupOf(tx))?.id === backup && (await notInBackup(tx)) === 0)))
      return;
    await server.acknowledge(account.address.device, upTo).catch(unlessNotFound);
    published.acknowledged = upTo;
  }

  /** @returns {Promise<Published | null>} */
  async #publish() {
    const { exchange, server, vault } = this.#parts;
    // So that `inUse` sees a recovery device that somebody else has published for the paused backup.
    if (await vault.transact(isRecoveryRemoved)) await exchange.look([vault.me.user]);
    const backup = await this.#backups.inUse();
    if (!backup) return null;
    const account = await vault.transact((tx) => recoveryAccount(tx, backup));
    const published = { backup: backup.entryKey.backup, account, upTo: 0, acknowledged: 0 };
    if (backup.isPaused) return published;
    await vault.transact((tx) => approveRecovery(tx, account));
    try {
      await server.publish(
        account.address.device,
        await vault.transact((tx) => signedUpload(tx, account.address, account)),
      );
      return published;
    } catch (error) {
      if (codeOf(error) !== "conflict") throw error;
      return (await this.#backups.inUse())?.body === backup.body ? this.#backups.abandon(backup.entryKey.backup) : null;
    }
  }
}

function unlessNotFound(/** @type {unknown} */ error) {
  if (codeOf(error) !== "not_found") throw error;
  return undefined;
}
