// Sets up and restores recovery, and looks after the user's recovery device: publishes it, and moves the sessions in its queue
// to the backup. A letter there is acknowledged only after the backup has its session.

import { entryKeyOf, readHeader, recoveryDeviceId } from "../crypto/recovery.js";
import { codeOf, refused } from "../errors.js";
import { signedUpload } from "../rules/account.js";
import { notInBackup } from "../rules/backup.js";
import { backupOf } from "../rules/inbound.js";
import { approveRecovery, formerBackupOf, lastSeenOf, recoveryAccount } from "../rules/recovery.js";

/** @typedef {import("../crypto/bytes.js").Bytes} Bytes */
/** @typedef {import("../crypto/recovery.js").EntryKey} EntryKey */
/**
 * The recovery device of a backup, and how far its queue was taken and acknowledged.
 * @typedef {{ backup: string, account: import("../rules/olm.js").RecoveryAccount, upTo: number, acknowledged: number }} Published
 */

export class Recovery {
  #parts;
  #backups;
  /** On this connection. @type {Published | null} */
  #published = null;
  #isDue = true;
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

  /** Whether the user has a backup that this device does not use, or may have one. A promise while it finds that out. */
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

  /** The server's backup, if it has replaced this device's and the user has not accepted it. `id` is its recovery device's. */
  async replacement() {
    const former = await this.#parts.vault.transact(formerBackupOf);
    if (!former) return null;
    // Whoever has replaced it may have erased theirs since.
    const body = (await this.#parts.server.backup()) ?? "";
    const id = await recoveryDeviceId(body);
    // The header's time is only a claim, and could be that of the user's own key.
    const { atMs: seenAtMs } = await this.#parts.vault.transact(lastSeenOf);
    const atMs = Math.min(Math.max(readHeader(body)?.at_ms ?? Infinity, seenAtMs), Date.now());
    return id === former.accepted ? null : { id, atMs };
  }

  /** Letters may wait for the recovery device. */
  expect() {
    this.#isDue = true;
  }

  /** Replaces any backup, also an unreadable one. */
  async create(/** @type {Bytes} */ secret) {
    const inUse = await this.#backups.inUse();
    await this.replace(secret, inUse ?? { body: await this.#parts.server.backup(), entryKey: null });
  }

  /**
   * @param {Bytes} secret
   * @param {{ body: string | null, entryKey: EntryKey | null }} replaced with its key, if that is known
   * @param {{ isSupplied?: boolean }} [source] of the secret
   */
  async replace(secret, { body, entryKey }, source) {
    const { exchange, server, vault } = this.#parts;
    if (body !== null && entryKey && server.hasRecovery) {
      // The old recovery device's queue goes with the old header.
      await exchange
        .collect(await vault.transact((tx) => recoveryAccount(tx, { body, entryKey })))
        .catch(unlessNotFound);
      await this.#backups.fill();
    } else if (body !== null && server.hasRecovery) {
      // To know which recovery device to remove.
      await exchange.look([vault.me.user]);
    }
    const starting = this.#backups.replace(secret, { body, entryKey }, source).then(() => this.#begin());
    this.started = starting.catch(() => {});
    await starting;
  }

  /**
   * Resolves with the number of sessions that were new.
   * @param {Bytes} secret
   * @param {{ isSupplied?: boolean }} [source] of the secret. The header names it too, but the server can change that
   */
  async restore(secret, source) {
    const body = await this.#parts.server.backup();
    if (body === null) throw refused("not_found", "there is no backup");
    const header = readHeader(body);
    if (!header) throw refused("too_new", "the backup cannot be read");
    const entryKey = await entryKeyOf(header, secret);
    if (!entryKey) throw refused("wrong_recovery_key", "the recovery key belongs to another backup");
    return (await this.#backups.restore(header, entryKey, source)) + (await this.#begin());
  }

  /** The backup is in use by now, so a failure is left to the background work. */
  async #begin() {
    const { notices } = this.#parts;
    this.expect();
    const count = await this.collect().catch((error) => (notices.failed(error), 0));
    notices.announce({ isBackupInUse: true });
    return count;
  }

  /** Publishes the recovery device and takes its letters, if that is due. Resolves with the number of new sessions. */
  collect() {
    const collected = this.#last.then(() => this.#collect());
    this.#last = collected.catch(() => {});
    return collected;
  }

  async #collect() {
    const { exchange, server, vault } = this.#parts;
    const backup = server.hasRecovery && (await vault.transact(backupOf));
    if (!backup) return 0;
    const isPublished = this.#published?.backup === backup.id;
    const published = isPublished ? this.#published : (this.#published = await this.#publish());
    if (!published || (isPublished && !this.#isDue)) return 0;
    this.#isDue = false;
    try {
      // Its own queue first: a session that comes from its owner can be verified, and comes before the owner's removal.
      await exchange.catchUp();
      const { upTo, count } = await exchange.collect(published.account, published.upTo);
      published.upTo = upTo;
      return count;
    } catch (error) {
      this.#published = null;
      // It has gone with its backup, which another device has replaced.
      if (codeOf(error) === "not_found" && (await this.#backups.inUse())?.entryKey.backup !== backup.id) return 0;
      throw error;
    }
  }

  /** Erases the letters that were taken, if the backup has all sessions. */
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
    const { server, vault } = this.#parts;
    const backup = await this.#backups.inUse();
    if (!backup) return null;
    const account = await vault.transact((tx) => recoveryAccount(tx, backup));
    await vault.transact((tx) => approveRecovery(tx, account));
    try {
      await server.publish(
        account.address.device,
        await vault.transact((tx) => signedUpload(tx, account.address, account)),
      );
      return { backup: backup.entryKey.backup, account, upTo: 0, acknowledged: 0 };
    } catch (error) {
      if (codeOf(error) !== "conflict") throw error;
      return (await this.#backups.inUse())?.body === backup.body ? this.#backups.abandon(backup.entryKey.backup) : null;
    }
  }
}

function unlessNotFound(/** @type {unknown} */ error) {
  if (codeOf(error) !== "not_found") throw error;
}
