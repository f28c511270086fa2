// What an app asks of the encryption. docs/build/encryption.md explains it.

import { internalUserId } from "tertulia-client";

import { Notices } from "./client/notices.js";
import { Parts } from "./client/parts.js";
import { readingOf } from "./client/readings.js";
import { Switches } from "./client/switches.js";
import { Devices } from "./devices.js";
import { isSameUser, isText, randomBytes } from "./crypto/bytes.js";
import { CONTENT_BYTES, FILES_MAX } from "./crypto/franking.js";
import { ENCRYPTED_FILE_TYPE, decryptFile, encryptFile, rangeOf } from "./crypto/files.js";
import { SECRET_BYTES, secretOf, written } from "./crypto/recovery.js";
import { refused } from "./errors.js";
import { adderOf } from "./rules/additions.js";
import { confirmSecret, notInBackup, unconfirmedSecret } from "./rules/backup.js";
import { inboundAt, inboundKey } from "./rules/inbound.js";
import { acceptRecovery, notRestorable } from "./rules/recovery.js";
import { isVerifiedDevice } from "./rules/trust.js";
import { Vault } from "./storage/vault.js";

/** @typedef {import("tertulia-client").Content} Content */
/** @typedef {import("tertulia-client").Conversation} Conversation */
/** @typedef {import("tertulia-client").Event} Event */
/** @typedef {import("./client/notices.js").EncryptionEvents} EncryptionEvents */

/**
 * @typedef {object} CommonOptions
 * @property {string | number} userId the same as the client's
 * @property {boolean} [alwaysEncrypt] encrypts all text, from the first message on
 * @property {string} [deviceName] shown in the user's list of devices; the server sees it
 * @property {boolean} [storesText] keeps drafts in the client's storage, and decrypted text if that is SQLite
 * @property {boolean} [replacesLostKeys] becomes a new device if the stored keys cannot be decrypted, instead of failing
 * @property {import("./client/secret.js").RecoverySecret} [recoverySecret] supplies the secret of the user's key backup, which is
 *   then set up and restored without a recovery key
 * @property {typeof fetch} [fetch] in place of the global one
 */

export class PortableEncryption {
  #options;
  #engine;
  #vault;
  #notices;
  #switches;
  /** @type {Parts | null} */
  #attached = null;

  /**
   * Loads the user's device from the store, or creates one.
   * @param {CommonOptions} options
   * @param {import("./storage/stores.js").KeyStore} store
   * @param {import("./crypto/vodozemac.js").Engine} engine
   */
  static async openWith(options, store, engine) {
    const id = internalUserId(options.userId);
    const user = String(options.userId).toUpperCase() === id ? id : String(options.userId);
    const encryption = new this(options, engine, await Vault.open(store, user, engine, options));
    await encryption.#switches.load();
    return encryption;
  }

  /**
   * @param {CommonOptions} options
   * @param {import("./crypto/vodozemac.js").Engine} engine
   * @param {Vault} vault
   * @protected
   */
  constructor(options, engine, vault) {
    this.#options = options;
    this.#engine = engine;
    this.#vault = vault;
    this.#notices = new Notices(vault.store);
    this.#switches = new Switches(vault.store, (error) => this.#notices.failed(error));
    /** Listing, verifying and removing devices. */
    this.devices = new Devices(vault, () => this.#parts);
  }

  /**
   * Called by `Client.open`.
   * @param {import("tertulia-client").Client} client
   * @param {import("tertulia-client").EncryptionHost} host
   * @returns {import("tertulia-client").EncryptionHook}
   */
  attach(client, host) {
    if (this.#attached || !isSameUser(client.userId, this.#vault.me.user)) {
      throw new TypeError("an encryption instance can be used by only one client, of the same user");
    }
    const isEncrypted = (/** @type {Conversation} */ conversation) => this.isEncrypted(conversation);
    const given = { client, host, vault: this.#vault, notices: this.#notices, switches: this.#switches, isEncrypted };
    return (this.#attached = new Parts(given, this.#options));
  }

  /** Called by `Client.open` before `attach`, to finish an interrupted wipe. */
  async replaceDevice() {
    const { store, me } = this.#vault;
    await this.#vault.wipe();
    this.#notices.announce({ isErased: true });
    this.#switches = new Switches(store, (error) => this.#notices.failed(error));
    this.#vault = await Vault.open(store, me.user, this.#engine);
    this.devices = new Devices(this.#vault, () => this.#parts);
  }

  get #parts() {
    if (!this.#attached) throw new TypeError("pass the encryption to Client.open first");
    return this.#attached;
  }

  /** This device's id. */
  get deviceId() {
    return this.#vault.me.device;
  }

  /**
   * Returns what ends it.
   * @template {keyof EncryptionEvents} Name
   * @param {Name} name
   * @param {(...values: EncryptionEvents[Name]) => void} listener
   */
  on(name, listener) {
    return this.#notices.on(name, listener);
  }

  /** Resolves once others can encrypt for this device, or rejects with the reason why they cannot. It needs a connection. */
  published() {
    return this.#parts.shared.exchange.publish();
  }

  /** Ends the background work and closes the store. Stop the client first. */
  close() {
    this.#attached?.chores.stop();
    this.#attached?.shared.readings.close();
    this.#vault.store.close();
  }

  // --- messages ---

  /** Whether the app encrypts every conversation, so that the user cannot turn that off. */
  get alwaysEncrypts() {
    return this.#options.alwaysEncrypt === true;
  }

  isEncrypted(/** @type {Conversation} */ conversation) {
    return this.#switches.isOn(conversation) || this.alwaysEncrypts;
  }

  /**
   * Applies at once to what is written from now on, and resolves once it is stored. The client sets `encryption_on` with the
   * next message. Encryption cannot be turned off where the server refuses plain text.
   * @param {Conversation} conversation
   * @param {boolean} isOn
   */
  async setEncrypted({ id }, isOn) {
    await this.#switches.set(id, { isOn });
    this.#attached?.chores.wake();
    this.#attached?.shared.host.changed();
  }

  /** What is known now of a message. If that changes, the client's `change` follows. */
  read(/** @type {Event} */ event) {
    return this.#parts.read(event);
  }

  /** The same, once the keys that are here or wait at the server have been tried. */
  async decrypt(/** @type {Event} */ event) {
    return readingOf(event, await this.#parts.decrypted(event));
  }

  /**
   * The device that a decrypted message comes from, or that created a group or added members. `null` means that there
   * is only the server's word for the sender. A message whose key was restored is not verified.
   * @returns {Promise<import("./rules/additions.js").Authorship | null>}
   */
  async authorship(/** @type {Event} */ event) {
    if (event.kind === "created" || event.kind === "joined") return this.#vault.transact((tx) => adderOf(tx, event));
    const { sender_id: user, tag: device } = event;
    if (device === undefined || !(await this.disclosure(event))) return null;
    return this.#vault.transact(async (tx) => {
      const session = await inboundAt(tx, inboundKey({ user, device }, event.key_version ?? ""));
      return { device, isVerified: !session?.isRestored && (await isVerifiedDevice(tx, { user, device })) };
    });
  }

  /** The members who cannot read a message of this user. Timeline items have it as `unreadableBy`. */
  unreadableBy(/** @type {Event} */ event) {
    return this.#parts.shared.host.unreadable?.by(event) ?? [];
  }

  /**
   * Sends a message of this user again, as a new one for the members' current devices. The server may have made such a device up,
   * so let the user decide if any member was verified.
   * @returns {Promise<import("tertulia-client").Outgoing>}
   */
  async sendAgain(/** @type {Event} */ event) {
    const { client, host, notices } = this.#parts.shared;
    const conversation = client.conversation(event.conversation_id);
    if (!conversation || event.sender_id !== client.userId)
      throw refused("not_found", "the user has sent no such message");
    const { reply_to, thread, mentions, custom } = event;
    const content = {
      ...(await this.#parts.forwarded(conversation, event)),
      reply_to,
      thread,
      mentions,
      custom,
      encrypts: true,
    };
    const item = await client.send(conversation, /** @type {Content} */ (content));
    await host.unreadable?.sentAgain(event, this.unreadableBy(event)).catch((error) => notices.failed(error));
    await this.#parts.unreadable.sentAgain(event);
    return item;
  }

  /** What proves a message's content to the server; `null` if it is not encrypted or cannot be decrypted here. */
  async disclosure(/** @type {Event} */ event) {
    const result = await this.#parts.decrypted(event);
    return result?.state === "decrypted" ? structuredClone(result.disclosure) : null;
  }

  /**
   * Reports a message with its disclosure, so that moderators can read it and open its files.
   * @param {Event} event
   * @param {import("tertulia-client").ReportReason} reason
   * @param {{ comment?: string, temp_id?: string }} [options]
   */
  async report(event, reason, options) {
    const disclosure = (await this.disclosure(event)) ?? undefined;
    const target = { conversation_id: event.conversation_id, message_id: event.id, disclosure };
    return this.#parts.shared.client.report(target, reason, options);
  }

  // --- files ---

  /**
   * Encrypts and uploads files, and then sends a message with them. It needs a connection.
   * @param {Conversation} conversation an encrypted one
   * @param {import("./crypto/files.js").NewFile[]} files
   * @param {string | (Content & { payload?: import("tertulia-client").Custom })} [content]
   * @returns {Promise<import("tertulia-client").Outgoing>}
   */
  async sendFiles(conversation, files, content = {}) {
    const { client, server } = this.#parts.shared;
    const fields = typeof content === "string" ? { content } : content;
    const attachments = [...(fields.attachments ?? [])];
    if (!this.isEncrypted(conversation)) throw refused("bad_request", "the conversation is not encrypted");
    if (
      files.length === 0 ||
      attachments.length + files.length > FILES_MAX ||
      !isText(fields.content ?? "", CONTENT_BYTES)
    ) {
      throw refused(
        "bad_request",
        `a message must have 1 to ${FILES_MAX} files, and a text of at most ${CONTENT_BYTES} bytes`,
      );
    }
    const described = [];
    for (const file of files) {
      const encrypted = await encryptFile(file);
      const attachment = await server.upload("encrypted", ENCRYPTED_FILE_TYPE, encrypted.object);
      attachments.push(attachment);
      described.push({ ...encrypted.described, attachment_key: attachment.key });
    }
    return client.send(conversation, /** @type {Content} */ ({ ...fields, attachments, files: described }));
  }

  /**
   * Downloads and decrypts an encrypted file, or only its thumbnail. Rejects with `tampered` if a byte is wrong.
   * @param {Event} event
   * @param {number} index the file's
   * @param {import("./crypto/files.js").FilePart} [part]
   */
  async download(event, index, part = "file") {
    const described = await this.#parts.fileOf(event, index);
    const object = await this.#parts.shared.server.download(event, index, rangeOf(described, part).end);
    return decryptFile(described, part, object);
  }

  /**
   * Sends an encrypted message on. Its files are not uploaded again, and can go only to an encrypted conversation.
   * @param {Conversation} conversation
   * @param {Event} event
   * @returns {Promise<import("tertulia-client").Outgoing>}
   */
  forward(conversation, event) {
    return this.#parts.shared.client.forward(conversation, event);
  }

  // --- the key backup ---

  async hasBackup() {
    return (await this.#parts.shared.server.backup()) !== null;
  }

  /**
   * Replaces any backup, and resolves with the recovery key. New keys are backed up from then on. This device keeps the recovery key
   * until `confirmRecoveryKey`.
   */
  createRecoveryKey() {
    return this.#createBackup({ isKept: true });
  }

  /** The key from `createRecoveryKey`, until it is confirmed, entered or replaced. Show it again. Needs no connection. */
  async unconfirmedRecoveryKey() {
    const secret = await this.#vault.transact(unconfirmedSecret);
    return secret && written(secret);
  }

  /** Records that the user has saved this recovery key, and erases it from this device. A newer one stays. Needs no connection. */
  async confirmRecoveryKey(/** @type {string} */ recoveryKey) {
    const secret = await secretOf(recoveryKey);
    await this.#vault.transact((tx) => confirmSecret(tx, secret));
    this.#parts.shared.notices.announce({ isBackupInUse: true });
  }

  /** Like `createRecoveryKey`, but the key is stored nowhere. So it is lost if the app ends before the user has saved it. */
  createBackup() {
    return this.#createBackup({ isKept: false });
  }

  async #createBackup(/** @type {{ isKept: boolean }} */ options) {
    const secret = randomBytes(SECRET_BYTES);
    await this.#parts.recovery.create(secret, options).finally(() => this.#parts.chores.wake());
    return written(secret);
  }

  /** Resolves with the number of sessions that were new. */
  async restoreBackup(/** @type {string} */ recoveryKey) {
    const count = await this.#parts.recovery.restore(await secretOf(recoveryKey));
    this.#parts.chores.wake();
    return count;
  }

  /** Whether the app supplies the secret, so that the user needs no recovery key. */
  get hasSuppliedSecret() {
    return this.#options.recoverySecret !== undefined;
  }

  /** Whether the app's secret did not open the backup at the last attempt, so that a new device could not read it. */
  get hasWrongSecret() {
    return this.#attached?.secret?.isOfAnother ?? false;
  }

  /** Whether the user's backup was made with a recovery key, as before the app began to supply a secret. */
  async hasRecoveryKey() {
    return this.#parts.recovery.hasRecoveryKey();
  }

  /** Asks `recoverySecret` for a new secret, as after a device was lost. Resolves with `false` if it gave the same one. */
  async replaceSuppliedSecret() {
    if (!this.#parts.secret) throw new TypeError("the option recoverySecret is not set");
    return this.#parts.secret.replace();
  }

  /**
   * The backup that has replaced the one which this device used, unless the user has accepted it. Until they have, or have entered
   * its key, this device gives keys to neither. `atMs` is what the other device claims.
   */
  async backupReplacement() {
    const { recovery, secret } = this.#parts;
    return !secret || secret.isOfAnother ? recovery.replacement() : null;
  }

  /** The user has made that replacement. */
  acceptReplacement(/** @type {string} */ id) {
    return this.#vault.transact((tx) => acceptRecovery(tx, id));
  }

  /** They have not. Sign out the other devices first. Resolves with a new recovery key, unless the app supplies the secret. */
  async rejectReplacement() {
    const { secret } = this.#parts;
    return secret ? void (await secret.takeOver()) : this.createRecoveryKey();
  }

  /**
   * Backs up nothing more until the key is replaced. Call it before you remove a device that may have that key. If it rejects,
   * senders may still give keys to recovery, so call it again.
   */
  pauseBackup() {
    return this.#parts.pauseBackup();
  }

  /** Whether new keys are held back, because a removed device may have the backup's key. Replacing that key ends it. */
  async isBackupPaused() {
    return this.#parts.recovery.isPaused();
  }

  /**
   * Uploads what the backup lacks now, as before a sign-out. Resolves with the number of sessions that it still lacks. If this
   * device uses no backup, or a paused one whose recovery key was never confirmed, those are all that it has.
   */
  async finishBackup() {
    await this.#parts.finishBackup();
    return this.#vault.transact(async (tx) => (await notRestorable(tx)) ?? (await tx.keys("inbound/")).length);
  }

  /** The number of sessions that are not backed up yet, or `null` if this device uses no backup. */
  async notInBackup() {
    await this.#attached?.recovery.started;
    return this.#vault.transact(notInBackup);
  }
}
