// Creates, restores and fills the key backup. Each step holds the lock `network`, so the backup in use does not change
// under an upload, and no session arrives during one.

import { entryKeys, newBackup, readHeader } from "../crypto/recovery.js";
import { codeOf, refused } from "../errors.js";
import { entryKeyInUse, restore, settle, toBeBackedUp, useBackup } from "../rules/backup.js";
import { backupOf } from "../rules/inbound.js";

/** Entries per request, at about 700 bytes each. */
const ENTRIES_MAX = 50;
/** Pages of a restore: more than a full backup has. */
const PAGES_MAX = 1_000;

export class Backups {
  #parts;
  #isChecked = false;
  #isFull = false;

  /** @param {import("./parts.js").SharedParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  connected() {
    this.#isChecked = this.#isFull = false;
  }

  /** Replaces the backup, and resolves with the new recovery key. An unreadable backup is replaced too. */
  create() {
    const { server, vault } = this.#parts;
    return vault.store.exclusive("network", async () => {
      const older = readHeader((await server.backup()) ?? "");
      const { recoveryKey, header, entryKey } = await newBackup(older, await vault.transact(entryKeyInUse));
      await server.beginBackup(JSON.stringify(header));
      await vault.transact((tx) => useBackup(tx, entryKey));
      return recoveryKey;
    });
  }

  /** Resolves with the number of sessions that were new. */
  async restore(/** @type {string} */ recoveryKey) {
    const { notices, server, switches, vault } = this.#parts;
    const body = await server.backup();
    if (body === null) throw refused("not_found", "there is no backup");
    const header = readHeader(body);
    if (!header) throw refused("too_new", "the backup cannot be read");
    const keys = await entryKeys(header, recoveryKey);
    let [count, after] = [0, /** @type {string | undefined} */ (undefined)];
    for (let pages = 0; pages < PAGES_MAX; pages++) {
      const { entries, hasMore } = await server.entries(after);
      const restored = await vault.store.exclusive("network", () => vault.transact((tx) => restore(tx, keys, entries)));
      // A new device writes there as the others do, whatever the server shows it first.
      await Promise.all([...new Set(restored)].map((id) => switches.set(id, { isOn: true, plainSeq: 0 })));
      notices.announce({ hasKeys: true });
      count += restored.length;
      after = entries.at(-1)?.id;
      if (!hasMore || after === undefined) break;
    }
    // A backup that was opened with an older recovery key is not written to.
    if (keys[0].backup !== header.salt) return count;
    await vault.store.exclusive("network", () => vault.transact((tx) => useBackup(tx, keys[0])));
    return count;
  }

  /** Uploads the sessions that the backup lacks. */
  async fill() {
    for (let limit = ENTRIES_MAX; limit > 0;)
      limit = await this.#parts.vault.store.exclusive("network", () => this.#upload(limit));
  }

  /** Resolves with the size of the next batch, or with 0 if there is none. */
  async #upload(/** @type {number} */ limit) {
    const { notices, server, vault } = this.#parts;
    const { keys, entries } = await vault.transact((tx) => toBeBackedUp(tx, limit));
    // An entry under an old key would overwrite one of the backup that has replaced it.
    if ((keys.length > 0 || !this.#isChecked) && !(await this.#isInUse())) return 0;
    if (keys.length === 0) return 0;
    try {
      await server.backUp(entries);
    } catch (error) {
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

  /** Whether this device uses a backup, and the server still has that one. */
  async #isInUse() {
    const { notices, server, vault } = this.#parts;
    const here = await vault.transact(backupOf);
    const isSame = here !== null && readHeader((await server.backup()) ?? "")?.salt === here.id;
    this.#isChecked = true;
    if (!here || isSame) return isSame;
    await vault.transact((tx) => useBackup(tx, null));
    notices.announce({ backup: "replaced" });
    return false;
  }
}
