// A stand-in for an encryption, for tests of what the screens show. A message's ciphertext is its text.

import { CommandError } from "../../src/index.js";

export const RECOVERY_KEY = "AAAA-BBBB";

/** The fields of an encrypted message. An old one needs the backup. */
export const sealed = (text, { isOld = false } = {}) => ({ ciphertext: text, key_version: isOld ? "old" : "new" });

export const refused = (code) => new CommandError({ code, message: code, retryable: false });

export class FakeEncryption {
  isOn = true;
  alwaysEncrypts = false;
  hasSuppliedSecret = false;
  /** The recovery key of the server's backup, and the one that this device has. */
  backup = null;
  key = null;
  unconfirmed = null;
  isPaused = false;
  /** Why the server refuses this device's keys. */
  refusal = null;
  otherDevices = [];
  /** Event id → the members who cannot read it. */
  unreadableBy = new Map();
  /** The names of the calls that have changed something. */
  calls = [];
  #host;
  #tried = new Set();
  #hasOldKeys = false;
  #listeners = new Set();

  devices = {
    of: async () => this.otherDevices,
    withNewDevices: async () => [],
    deviceNumber: async () => "11111 22222",
    forget: async (id) => {
      this.otherDevices = this.otherDevices.filter((it) => it.id !== id);
      this.refusal = null;
    },
  };

  constructor(fields) {
    Object.assign(this, fields);
  }

  async hasRecoveryKey() {
    return this.backup === RECOVERY_KEY;
  }

  attach(_client, host) {
    this.#host = host;
    return {
      writing: (_conversation, _type, data) => data,
      sending: async (_item, data) => data,
      mayStream: (conversation) => !this.isEncrypted(conversation),
      touched() {},
      reveal: (_conversation, items) => items.forEach((item) => item?.event?.ciphertext && this.#reveal(item)),
    };
  }

  #reveal(item) {
    const { id, ciphertext, key_version } = item.event;
    if (!this.#tried.has(id)) void this.decrypt(item.event);
    const hasKey = key_version !== "old" || this.#hasOldKeys;
    const decryptState = !this.#tried.has(id) ? "waiting" : hasKey ? "decrypted" : "key_missing";
    Object.assign(item, { decryptState, files: [], text: decryptState === "decrypted" ? ciphertext : undefined });
    if (this.unreadableBy.has(id)) item.unreadableBy = this.unreadableBy.get(id);
  }

  async decrypt({ id }) {
    await new Promise((resolve) => setTimeout(resolve));
    if (this.#tried.has(id)) return;
    this.#tried.add(id);
    this.#host.changed();
  }

  on(name, listener) {
    const entry = { name, listener };
    this.#listeners.add(entry);
    return () => void this.#listeners.delete(entry);
  }

  emit(name) {
    for (const it of [...this.#listeners]) if (it.name === name) it.listener();
  }

  isEncrypted({ exists }) {
    return (this.isOn && exists) || this.alwaysEncrypts;
  }

  async setEncrypted(_conversation, isOn) {
    this.isOn = isOn;
    this.#host.changed();
  }

  async published() {
    if (this.refusal) throw this.refusal;
  }

  async sendAgain({ id }) {
    this.calls.push("sendAgain");
    this.unreadableBy.delete(id);
    this.#host.changed();
  }

  async hasBackup() {
    return this.backup !== null;
  }

  async notInBackup() {
    return this.key !== null && this.key === this.backup ? 0 : null;
  }

  async pauseBackup() {
    this.isPaused = this.backup !== null;
  }

  async isBackupPaused() {
    return this.isPaused;
  }

  async createBackup() {
    this.isPaused = false;
    this.calls.push("createBackup");
    return (this.backup = this.key = "CCCC-DDDD");
  }

  async createRecoveryKey() {
    return (this.unconfirmed = await this.createBackup());
  }

  async unconfirmedRecoveryKey() {
    return this.unconfirmed;
  }

  async confirmRecoveryKey(key) {
    if (key === this.unconfirmed) this.unconfirmed = null;
  }

  async restoreBackup(key) {
    if (key !== this.backup) throw refused("wrong_recovery_key");
    this.key = key;
    this.#hasOldKeys = true;
    this.#host.changed();
  }

  async replaceSuppliedSecret() {
    this.calls.push("replaceSuppliedSecret");
    this.isPaused = false;
    return true;
  }
}
