// Replaces, restores and fills the key backup. Each step holds the lock `network`, so the backup in use does not change
// under an upload, and no session arrives during one.

import { isSameUser } from "../crypto/bytes.js";
import { entryKeyOf, newBackup, readHeader, recoveryDeviceId, withOlderKeys } from "../crypto/recovery.js";
import { codeOf } from "../errors.js";
import { begunSecret, entryKeyInUse, keepBegunSecret, restore, settle, toBeBackedUp } from "../rules/backup.js";
import { missingOf } from "../rules/inbound.js";
import { due } from "../rules/missing.js";
import { isDirect } from "../rules/recipients.js";
import { isPauseSigned, isRecoveryRemoved, leaveBackup, listsRecoveryOf, noteSeen } from "../rules/recovery.js";
import { pauseOwn, removeRecovery, switchBackup } from "../rules/recovery.js";

/** @typedef {import("../crypto/recovery.js").EntryKey} EntryKey */
/** @typedef {import("../crypto/recovery.js").Header} Header */

/** Entries per request, at about 700 bytes each. */
const ENTRIES_MAX = 50;
/** Pages of a restore: more than a full backup has. */
const PAGES_MAX = 1_000;
/** Missing sessions that are looked up on each connection, and the entries that are read for one. */
const SOUGHT_MAX = 50;
const SOUGHT_ENTRIES = 8;
const SESSION_ID = /^[A-Za-z\d+/]{43}$/;

export class Backups {
  #parts;
  #isChecked = false;
  #isSought = false;
  #isFull = false;
  #mayHaveBegun = true;
  /** The id of the backup whose pause the app was notified of. @type {string | null} */
  #announcedPause = null;
  /**
   * The id of a backup whose recovery device has somebody else's keys. Only a new backup mends that.
   * @type {string | null}
   */
  broken = null;

  /** @param {import("./parts.js").SharedParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  connected() {
    this.#isChecked = this.#isSought = this.#isFull = false;
    this.#mayHaveBegun = true;
  }

  /**
   * Starts a new backup. Rejects with `conflict` if the server has another one than `body` by now.
   * @param {import("../crypto/bytes.js").Bytes} secret
   * @param {{ body: string | null, entryKey: EntryKey | null }} replaced with its key, if that is known
   */
  replace(secret, { body, entryKey: known }, { isSupplied = false, isKept = false } = {}) {
    const { server, vault } = this.#parts;
    return vault.store.exclusive("network", async () => {
      const older = readHeader(body ?? "");
      if (older) older.closed ??= await recoveryDeviceId(body ?? "");
      const { header, entryKey } = await newBackup(secret, older, known);
      const details = { supplied: isSupplied || undefined, at_ms: this.#parts.client.clock.now() };
      if (isKept) {
        await vault.transact((tx) => keepBegunSecret(tx, secret));
        this.#mayHaveBegun = true;
      }
      await server.beginBackup(JSON.stringify({ ...header, ...details }), body);
      await vault.transact(async (tx) => {
        await switchBackup(tx, entryKey, { isSupplied, unconfirmed: isKept ? secret : undefined });
        if (known || body !== null) await removeRecovery(tx, known);
      });
    });
  }

  /**
   * Resolves with the number of sessions that were new.
   * @param {Header} header
   * @param {EntryKey} entryKey
   */
  async restore(header, entryKey, { isSupplied = false } = {}) {
    const { server, vault } = this.#parts;
    const [keys, stored] = [await withOlderKeys(header, entryKey), new Set()];
    let [count, after] = [0, /** @type {string | undefined} */ (undefined)];
    for (let pages = 0; pages < PAGES_MAX; pages++) {
      const { entries, hasMore } = await server.entries(after);
      const restored = await this.#import(keys, entries);
      for (const id of restored.stored) stored.add(id);
      count += restored.origins.length;
      after = entries.at(-1)?.id;
      if (!hasMore || after === undefined) break;
    }
    // A backup that was opened with an older recovery key is not written to.
    if (entryKey.backup !== header.salt) return count;
    const details = { stored, isSupplied };
    await vault.store.exclusive("network", () => vault.transact((tx) => switchBackup(tx, entryKey, details)));
    return count;
  }

  /** Looks for missing sessions, which another device may have backed up since: before each request, and on each connection. */
  async seek() {
    const { server, vault } = this.#parts;
    const missing = this.#isSought ? await vault.transact(due) : (await vault.transact(missingOf)).slice(-SOUGHT_MAX);
    const ids = missing.filter((it) => !it.isFound && SESSION_ID.test(it.id)).map((it) => it.id);
    const backup = ids.length > 0 && (await this.inUse());
    if (backup) {
      const keys = await withOlderKeys(backup.header, backup.entryKey);
      for (const id of ids) {
        const entries = (await server.entries(id, SOUGHT_ENTRIES)).entries.filter((it) => it.id.startsWith(id));
        if (entries.length > 0) await this.#import(keys, entries);
      }
    }
    this.#isSought = true;
  }

  /**
   * @param {EntryKey[]} keys
   * @param {import("../rules/backup.js").Entry[]} entries
   */
  async #import(keys, entries) {
    const { notices, switches, vault } = this.#parts;
    const restored = await vault.store.exclusive("network", () => vault.transact((tx) => restore(tx, keys, entries)));
    // A new device writes there as the others do, whatever the server shows it first. But anybody can send a session that names a group.
    const trusted = restored.origins.filter(
      (it) => isSameUser(it.owner.user, vault.me.user) || isDirect(it.conversation),
    );
    const conversations = new Set(trusted.map((it) => it.conversation));
    await Promise.all([...conversations].map((id) => switches.set(id, { isOn: true })));
    notices.announce({ hasKeys: true });
    return restored;
  }

  /** Uploads the sessions that the backup lacks. */
  async fill() {
    for (let limit = ENTRIES_MAX; limit > 0;)
      limit = await this.#parts.vault.store.exclusive("network", () => this.#upload(limit));
  }

  /** Resolves with the size of the next batch, or with 0 if there is none. */
  async #upload(/** @type {number} */ limit) {
    const { notices, server, vault } = this.#parts;
    if (await vault.transact(isRecoveryRemoved)) return 0;
    const { keys, entries } = await vault.transact((tx) => toBeBackedUp(tx, limit));
    // An entry under an old key would overwrite one of the backup that has replaced it.
    const backup = (keys.length > 0 || !this.#isChecked) && (await this.#inUse());
    if (!backup || backup.isPaused || keys.length === 0) return 0;
    try {
      await server.backUp(entries, backup.body);
    } catch (error) {
      if (codeOf(error) === "conflict" && (await this.#inUse())?.isPaused !== false) return 0;
      if (codeOf(error) !== "limit_reached") throw error;
      // The server takes all or none, so the batch is halved to find the entries that fit.
      if (keys.length > 1) return keys.length >> 1;
      await vault.transact((tx) => settle(tx, keys, "no_room"));
      if (!this.#isFull) notices.announce({ backup: "full" });
      this.#isFull = true;
      return 1;
    }
    await vault.transact((tx) => settle(tx, keys, "stored"));
    return Math.min(ENTRIES_MAX, limit * 2);
  }

  /** The backup that this device uses, if the server still has that one. Nothing is written to one that `isPaused`. */
  inUse() {
    return this.#parts.vault.store.exclusive("network", () => this.#inUse());
  }

  /** Starts to use the server's backup if this device has created it, but has ended or lost its connection before the response. */
  async resume() {
    if (this.#mayHaveBegun) await this.#parts.vault.store.exclusive("network", () => this.#resume());
  }

  async #resume() {
    const { notices, server, vault } = this.#parts;
    const secret = await vault.transact(begunSecret);
    const header = secret && readHeader((await server.backup()) ?? "");
    const entryKey = header && (await entryKeyOf(header, secret));
    if (!entryKey || entryKey.backup !== header.salt) return void (this.#mayHaveBegun = false);
    await vault.transact(async (tx) => {
      await switchBackup(tx, entryKey, { unconfirmed: secret });
      await removeRecovery(tx, null);
    });
    notices.announce({ isBackupInUse: true });
  }

  async #inUse() {
    await this.#resume();
    const entryKey = await this.#parts.vault.transact(entryKeyInUse);
    const body = (entryKey && (await this.#parts.server.backup())) ?? "";
    const header = readHeader(body);
    this.#isChecked = true;
    if (!entryKey) return null;
    if (header?.salt !== entryKey.backup) return this.abandon();
    const isPaused = await this.#parts.vault.transact(async (tx) => {
      // Signed, so that the pause holds whatever the server shows later.
      if (header.isPaused || (await isPauseSigned(tx, header.salt))) await pauseOwn(tx);
      return isRecoveryRemoved(tx);
    });
    // No device of the user publishes a recovery device for a paused backup, so this one is an intruder's.
    if (header.isPaused && (await this.#parts.vault.transact((tx) => listsRecoveryOf(tx, body))))
      return this.abandon(entryKey.backup);
    if (isPaused && this.#announcedPause !== header.salt) {
      this.#announcedPause = header.salt;
      this.#parts.notices.announce({ backup: "paused" });
    }
    // A full disk must not keep the backup from being read.
    await this.#parts.vault.transact(noteSeen).catch(() => {});
    return { body, header, entryKey, isPaused };
  }

  /**
   * Stops using the backup.
   * @param {string | null} [broken] its id, if its recovery device has somebody else's keys
   */
  async abandon(broken = null) {
    this.broken = broken;
    await this.#parts.vault.transact(leaveBackup);
    this.#parts.notices.announce({ backup: "replaced" });
    return null;
  }
}
