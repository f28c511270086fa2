// Puts the parts together for one client, and is the hook that the client calls.

import { ENCRYPTED_FILE_TYPE, decryptFile, encryptFile } from "../crypto/files.js";
import { isRecovery } from "../crypto/recovery.js";
import { refused } from "../errors.js";
import { noteOwnAddition } from "../rules/additions.js";
import { notInBackup } from "../rules/backup.js";
import { PAYLOAD_BYTES, PAYLOAD_DEPTH, detailsOf, isPayload, payloadAfterEdit, withMedia } from "../rules/details.js";
import { createdAtMs } from "../rules/records.js";
import { notRestorable, retireBackup } from "../rules/recovery.js";
import { afterServerRestore } from "../rules/server-restore.js";
import { Backups } from "./backups.js";
import { Chores } from "./chores.js";
import { Exchange } from "./exchange.js";
import { Readings, readingOf } from "./readings.js";
import { Recovery } from "./recovery.js";
import { Sealer } from "./sealer.js";
import { SuppliedSecret } from "./secret.js";
import { Server } from "./server.js";
import { Texts } from "./texts.js";
import { UnreadableMessages } from "./unreadable.js";

/** @typedef {import("tertulia-client").Conversation} Conversation */
/** @typedef {import("tertulia-client").EncryptionHook} EncryptionHook */
/** @typedef {import("tertulia-client").Event} Event */
/** @typedef {import("tertulia-client").Outgoing} Outgoing */

/**
 * @typedef {object} GivenParts
 * @property {import("tertulia-client").Client} client
 * @property {import("tertulia-client").EncryptionHost} host
 * @property {import("../storage/vault.js").Vault} vault
 * @property {import("./notices.js").Notices} notices
 * @property {import("./switches.js").Switches} switches
 * @property {(conversation: Conversation) => boolean} isEncrypted
 */
/** @typedef {GivenParts & { server: Server, exchange: Exchange, readings: Readings }} SharedParts */

/** The commands that add members to a group. */
const ADDITIONS = ["conversation:create", "conversation:add", "conversation:join"];

/** How long a search waits for stored messages to be decrypted. */
const INDEX_WAIT_MS = 500;

/** @implements {EncryptionHook} */
export class Parts {
  #backups;
  #sealer;
  #texts;
  #storesText;
  /** The connection has ended, and its token still serves for the backup. */
  #isSigningOut = false;
  /** @type {Promise<boolean> | null} */
  #indexing = null;

  /**
   * @param {GivenParts} given
   * @param {import("../encryption.js").CommonOptions} options
   */
  constructor(given, { deviceName, fetch = globalThis.fetch, storesText = false, recoverySecret }) {
    const { client, host, notices, vault } = given;
    const failed = (/** @type {unknown} */ error) => notices.failed(error);
    const token = () => (client.state === "online" || this.#isSigningOut ? host.token() : null);
    const server = new Server({ url: host.url, token, installation: host.installation }, fetch);
    const exchange = new Exchange({ vault, server, notices, deviceName });
    const done = (/** @type {boolean} */ isKeyMissing) => {
      host.changed();
      if (isKeyMissing) this.chores.fetch();
      else this.chores.wake();
    };
    const texts = storesText && host.texts ? new Texts(host.texts, failed) : undefined;
    const readings = new Readings(vault, { done, failed, texts });
    this.#texts = texts;
    this.#storesText = storesText;
    /** @type {SharedParts} */
    this.shared = { ...given, server, exchange, readings };
    const backups = (this.#backups = new Backups(this.shared));
    const sealer = (this.#sealer = new Sealer({ ...this.shared, backups }));
    const recovery = new Recovery(this.shared, backups);
    this.recovery = recovery;
    /** @type {SuppliedSecret | undefined} */
    this.secret =
      recoverySecret &&
      new SuppliedSecret({ ...this.shared, backups, recovery, done: () => this.chores.wake() }, recoverySecret);
    /** @type {Chores} */
    this.chores = new Chores({ ...this.shared, backups, sealer, recovery, secret: this.secret });
    this.unreadable = new UnreadableMessages(given);

    notices.onReaders = () => void this.unreadable.load().catch(failed);
    notices.onReaders();
    notices.onKeys = () => {
      readings.keysArrived();
      host.changed();
    };
    for (const name of ["backup", "backupInUse"]) {
      notices.on(name, () => {
        recovery.backupChanged();
        host.changed();
      });
    }
    notices.onErased = () => {
      readings.clear();
      void texts?.clear();
      host.changed();
    };
    client.on("connection", (state) => (state === "online" ? this.#connected() : this.chores.rest()));
    // So that its key is requested and backed up, whether the app shows it or not.
    client.on("message", (event) => event.ciphertext !== undefined && readings.peek(event));
    const ended = (/** @type {Outgoing} */ item) => {
      const conversation = client.conversation(item.conversationId);
      const isSealed =
        (conversation && given.isEncrypted(conversation)) ||
        item.data.encrypts ||
        item.uploads?.some((it) => it.sealed);
      if (isSealed) this.#sealer.forget(item).catch(failed);
      if (isSealed || ADDITIONS.includes(item.type)) this.chores.wake();
    };
    client.on("acked", ended);
    client.on("failed", ended);
    client.on("deleted", (conversation) => this.#sealer.deleted(conversation).catch(failed));
  }

  #connected() {
    this.shared.exchange.connected();
    this.shared.notices.onKeys();
    this.#sealer.connected();
    this.#backups.connected();
    this.recovery.connected();
    this.chores.fetch();
  }

  /**
   * @param {Conversation} conversation
   * @param {string} type
   * @param {any} data
   * @param {Event} [message]
   * @returns {object}
   */
  writing(conversation, type, data, message) {
    const isEncrypted = this.shared.isEncrypted(conversation);
    if (type === "schedule:set" && isEncrypted && data.ciphertext === undefined) {
      throw refused("bad_request", "messages cannot be scheduled in an encrypted conversation");
    }
    if (type === "conversation:keep" && isEncrypted && data.draft && !this.#storesText) {
      throw refused("bad_request", "the server can read drafts: keep those of an encrypted conversation elsewhere");
    }
    if ((type !== "dm:send" && type !== "dm:edit") || data.ciphertext !== undefined) return data;
    // An edit keeps its files, and the edit of an encrypted message stays encrypted.
    const before = message?.ciphertext === undefined ? null : this.shared.readings.peek(message);
    const isKept = (/** @type {{ attachment_key: string }} */ file) =>
      data.attachments?.some((/** @type {{ key: string }} */ it) => it.key === file.attachment_key);
    const files = data.files ?? (before?.state === "decrypted" ? before.disclosure.files.filter(isKept) : undefined);
    if (before?.state === "decrypted" && message) {
      const known = withMedia(message, before.details) ?? [];
      const attachments = data.attachments?.map(
        (/** @type {any} */ it) => known.find(({ key }) => key === it.key) ?? it,
      );
      data = { link: before.details?.link, ...data, attachments };
    }
    const hasEncryptedFile = data.attachments?.some((/** @type {any} */ it) => it.content_type === ENCRYPTED_FILE_TYPE);
    const details = before?.state === "decrypted" ? before.details : undefined;
    const payload = message && !("payload" in data) ? payloadAfterEdit(message, details, data.custom) : data.payload;
    const hasContent = (data.content !== undefined && data.content !== null) || Boolean(payload);
    if (!hasEncryptedFile && !data.files && !(hasContent && (isEncrypted || before))) return data;
    if (payload && !isPayload(payload)) {
      throw refused(
        "bad_request",
        `a payload must be an object of at most ${PAYLOAD_BYTES} bytes and ${PAYLOAD_DEPTH} levels`,
      );
    }
    return { ...data, ...(files && { files }), ...(payload && { payload }), encrypts: true };
  }

  /** @returns {Promise<Outgoing["data"]>} */
  async sending(/** @type {Outgoing} */ item, data = item.data) {
    const { type, conversationId: group, createdAtMs: atMs } = item;
    const conversation = this.shared.client.conversation(group);
    // It may be older than this device's knowledge that the conversation is encrypted.
    if (conversation && this.shared.isEncrypted(conversation) && !data.encrypts && !data.attachments?.length)
      data = /** @type {typeof data} */ (this.writing(conversation, type, data));
    // Where only the cluster's policy requires encryption, a later policy must not end it unasked.
    if (data.encrypts && conversation?.refusesPlaintext) await this.shared.switches.keepOn(group);
    if (data.encrypts) return this.#sealer.seal(item, data);
    if (ADDITIONS.includes(type)) {
      const addition = { group, tempId: data.temp_id, users: data.user_ids ?? [], atMs };
      await this.shared.vault
        .transact((tx) => noteOwnAddition(tx, addition))
        .catch((error) => this.shared.notices.failed(error));
    }
    return data;
  }

  /** The result, once the keys that are here or wait at the server have been tried. `null` if it is not encrypted. */
  async decrypted(/** @type {Event} */ event) {
    if (event.ciphertext === undefined) return null;
    const result = await this.shared.readings.settled(event);
    if (result.state !== "key_missing") return result;
    await this.#fetchKeys();
    return this.shared.readings.settled(event);
  }

  async lackingKeys(/** @type {Event[]} */ messages) {
    const lacking = async () => {
      const results = await Promise.all(messages.map((it) => this.shared.readings.settled(it)));
      return messages.filter((_, place) => results[place].state !== "decrypted");
    };
    return (await lacking()).length === 0 ? [] : this.#fetchKeys().then(lacking);
  }

  async #fetchKeys() {
    const { exchange, notices, readings } = this.shared;
    this.recovery.expect();
    await exchange
      .fetch()
      .then(() => this.recovery.collect())
      .catch((error) => notices.failed(error));
    // Another tab may have taken the key from the queue, and its notice may still be on its way.
    readings.keysArrived();
  }

  isOlderThanDevice(/** @type {Event} */ event) {
    return this.shared.client.clock.onDevice(event.created_at_ms) < createdAtMs(this.deviceId);
  }

  unreadableBy(/** @type {Event} */ event) {
    const hasReaders = event.deleted_at_ms !== undefined || this.read(event).state === "decrypted";
    return hasReaders ? this.unreadable.by(event) : [];
  }

  lacksKey(/** @type {Event} */ event) {
    return ["key_missing", "failed"].includes(this.read(event).state);
  }

  awaitsBackup(/** @type {Event} */ event) {
    if (event.ciphertext === undefined) return false;
    const { state } = this.shared.readings.peek(event);
    return state === "waiting"
      ? this.shared.readings.settled(event)
      : state === "key_missing" && this.recovery.isLocked();
  }

  /** The description and the key of an encrypted file. */
  async fileOf(/** @type {Event} */ event, /** @type {number} */ index) {
    const [result, key] = [await this.decrypted(event), event.attachments?.[index]?.key];
    const described = result?.state === "decrypted" && result.disclosure.files.find((it) => it.attachment_key === key);
    if (!described) throw refused("not_found", "the file is not encrypted, or cannot be decrypted on this device");
    return described;
  }

  /** @type {NonNullable<EncryptionHook["files"]>} */
  files = {
    encrypt: encryptFile,
    open: async (event, index) => {
      const described = await this.fileOf(event, index);
      const { name, file } = described;
      return { name, content_type: file.content_type, decrypt: (object) => decryptFile(described, "file", object) };
    },
  };

  /** Files are not uploaded again, and can go only to an encrypted conversation. */
  async forwarded(/** @type {Conversation} */ conversation, /** @type {Event} */ event) {
    const result = await this.decrypted(event);
    if (result?.state !== "decrypted") throw refused("not_found", "the message cannot be decrypted on this device");
    const { content, files } = result.disclosure;
    const { link, payload } = result.details ?? {};
    if (files.length === 0) return { content, link, payload };
    if (!this.shared.isEncrypted(conversation)) throw refused("bad_request", "the conversation is not encrypted");
    return { content, link, payload, files, attachments: withMedia(event, result.details) };
  }

  preload(/** @type {Event[]} */ events) {
    return this.shared.readings.preload(events);
  }

  /** Those that are decrypted later are added then. */
  async stored(/** @type {Event[]} */ events) {
    await this.#texts?.add(events.flatMap((event) => this.shared.readings.finished(event) ?? []));
  }

  async index() {
    if (!this.#texts) return true;
    const { notices, readings } = this.shared;
    this.#indexing ??= this.#texts
      .fill((event) => readings.settled(event))
      .then(
        () => true,
        (error) => (notices.failed(error), false),
      )
      .finally(() => (this.#indexing = null));
    let timer;
    /** @type {Promise<boolean>} */
    const late = new Promise((resolve) => (timer = setTimeout(resolve, INDEX_WAIT_MS, false)));
    const isComplete = await Promise.race([this.#indexing, late]);
    clearTimeout(timer);
    return isComplete;
  }

  touched(/** @type {Conversation} */ conversation) {
    this.shared.switches.isOn(conversation);
    this.shared.readings.prune(this.shared.client, conversation.id);
  }

  mayStream(/** @type {Conversation} */ conversation) {
    return !this.shared.isEncrypted(conversation);
  }

  get deviceId() {
    return this.shared.vault.me.device;
  }

  /** Uploads what the backup lacks. Resolves with the number of sessions that still cannot be restored. */
  async finishBackup({ isSigningOut = false } = {}) {
    const { notices, vault } = this.shared;
    if (notices.isRemoved) return 0;
    this.#isSigningOut ||= isSigningOut;
    await this.recovery.started;
    if (await vault.transact(notInBackup)) await this.#backups.fill().catch((error) => notices.failed(error));
    return (await vault.transact(notRestorable)) ?? 0;
  }

  /** Fetches the keys that other devices have sent, because those of a removed device are refused afterwards. */
  async fetchBeforeRemoval() {
    const { exchange, vault } = this.shared;
    await exchange.look([vault.me.user]);
    await exchange.fetch().catch(() => {});
    await this.secret?.ensure().then(() => this.secret?.attempt);
    this.recovery.expect();
    await this.recovery.collect().catch(() => {});
  }

  /** Pauses the backup, because a device that may have its key is removed. What has arrived until now is backed up first. */
  async pauseBackup() {
    const { notices, server, vault } = this.shared;
    await this.fetchBeforeRemoval();
    await this.finishBackup();
    const body = await server.backup();
    // Signed first, so that it holds even if the server refuses or only pretends.
    await vault.transact((tx) => retireBackup(tx, body));
    // After a failure, the background tasks try again.
    await this.recovery.pause({ isDue: body !== null }).finally(() => {
      notices.announce({ users: [vault.me.user] });
      this.chores.wake();
    });
  }

  /** The server was restored from a backup, and may have lost keys that it had taken. */
  reset() {
    this.shared.vault.transact(afterServerRestore).then(
      () => this.#connected(),
      (error) => this.shared.notices.failed(error),
    );
  }

  async wipe() {
    const { notices, vault } = this.shared;
    notices.isRemoved = true;
    await vault.wipe().finally(() => notices.announce({ isErased: true }));
  }

  keysWaiting(/** @type {string} */ device) {
    if (device === this.shared.vault.me.device || isRecovery(device)) this.chores.fetch();
  }

  /**
   * @param {Conversation} conversation
   * @param {(import("tertulia-client").TimelineItem | null)[]} items
   */
  reveal(conversation, items) {
    const [outgoing, isOn] = [this.shared.client.outgoing(conversation), this.shared.isEncrypted(conversation)];
    for (const item of items) {
      if (item?.type !== "message") continue;
      const { event } = item;
      const unsent = outgoing.findLast(({ type, state, data }) =>
        event
          ? type === "dm:edit" && state !== "failed" && data.message_id === event.id
          : item.key === `mine-${data.temp_id}`,
      );
      const { state, text, files, link, payload } = unsent
        ? readingOfUnsent(unsent)
        : this.read(event ?? { content: item.text });
      const isEncrypted = state !== "not_encrypted";
      Object.assign(item, { decryptState: state, isEncrypted, text, files: item.isDeleted ? [] : files });
      // A card beside ciphertext would be the server's.
      if (isEncrypted) Object.assign(item, { link, payload: item.isDeleted ? undefined : payload });
      if (isOn && !item.isDeleted && !(isEncrypted && files.every((it) => it.isEncrypted))) item.lacksEncryption = true;
    }
  }

  /** What is known now of a message. */
  read(/** @type {Partial<Event>} */ event) {
    return readingOf(
      event,
      event.ciphertext === undefined ? null : this.shared.readings.peek(/** @type {Event} */ (event)),
    );
  }
}

function readingOfUnsent(/** @type {Outgoing} */ { data }) {
  if (!data.encrypts) return readingOf(data, data.ciphertext === undefined ? null : { state: "waiting" });
  const disclosure = { key: "", content: data.content ?? "", files: /** @type {any} */ (data.files ?? []) };
  return readingOf(data, { state: "decrypted", disclosure, details: detailsOf(data) });
}
