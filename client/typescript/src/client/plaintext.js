// Keeps plain text and plain files out of encrypted conversations.
//
// The settings and the policy say which conversations are encrypted. Ciphertext does not, because any member can send
// some. A write is checked when the app makes it, and again before each attempt to send it, with current settings.
//
// If the client has the option `encryption`, that plug-in decides which conversations are encrypted, and handles their
// messages.

import { CommandError, asError } from "../errors.js";
import { userKey } from "../model/ids.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Content} Content */

const MESSAGE_COMMANDS = ["dm:send", "dm:edit", "schedule:set", "stream:append"];
/** Ends the key of a conversation that the user wants encrypted. Earlier releases have stored keys without it. */
const WANTED = ".wanted";

export const encrypted = () =>
  new CommandError({
    code: "encrypted",
    message: "the conversation is encrypted, and this would be sent unencrypted",
    retryable: false,
  });

/** Whether this pending command sets `encryption_on`. */
export const turnsEncryptionOn = (/** @type {import("./outbox.js").Outgoing} */ { state, data }) =>
  state !== "failed" && typeof data.change === "object" && data.change.settings?.encryption_on === true;

export class PlaintextGuard {
  #core;
  #prefix;
  /** @type {Set<string>} conversations that the user wants encrypted, until a client with `encryption` takes them over */
  #wanted = new Set();

  /** @param {import("./core.js").Core} core */
  constructor(core) {
    this.#core = core;
    this.#prefix = `tertulia.encrypted.${userKey(core.userId)}.`;
  }

  /** Rejects with a `StorageError`. */
  async load() {
    const keys = (await this.#core.store.keys(this.#prefix)).filter((key) => key.endsWith(WANTED));
    this.#wanted = new Set(keys.map((key) => key.slice(this.#prefix.length, -WANTED.length)));
  }

  /** Refuses plain content from now on, and stores the request for `handOver`. */
  async encryptLater(/** @type {Conversation} */ { id, to }) {
    this.#wanted.add(id);
    this.#core.changed();
    await this.#core.store.set(this.#prefix + id + WANTED, JSON.stringify({ to }));
  }

  /** Turns encryption on where an earlier client without it was asked to. Rejects if that cannot be stored. */
  async handOver(/** @type {import("./options.js").ClientOptions["encryption"]} */ encryption) {
    const { conversations, store } = this.#core;
    if (!encryption?.setEncrypted) return;
    for (const id of this.#wanted) {
      const [conversation, key] = [conversations.ensure(id), this.#prefix + id + WANTED];
      // The server does not know a direct conversation without messages.
      const { to } = JSON.parse((await store.get(key)) ?? "{}");
      if (to) conversation.setPeer(to);
      await encryption.setEncrypted(conversation, true);
      await store.remove(key);
      this.#wanted.delete(id);
    }
  }

  /** Whether the conversation is known to be encrypted. */
  isEncrypted(/** @type {string} */ id) {
    const { conversations, encryption } = this.#core;
    const conversation = conversations.get(id);
    if (conversation && encryption) return !encryption.mayStream?.(conversation);
    return this.#wanted.has(id) || conversation?.refusesPlaintext === true;
  }

  /** Whether the conversation is encrypted, and this client cannot encrypt. */
  needsEncryption(/** @type {Conversation} */ conversation) {
    return !this.#core.encryption && this.isEncrypted(conversation.id);
  }

  /** Whether this device encrypts here, and the other members' devices do not know that yet. */
  lacksSetting(/** @type {Conversation} */ conversation) {
    const { encryption, outbox } = this.#core;
    const { id, encryptionPolicy, refusesPlaintext, settings } = conversation;
    if (!encryption || refusesPlaintext || encryptionPolicy === "never" || settings.locked) return false;
    return this.isEncrypted(id) && !outbox.of(id).some(turnsEncryptionOn);
  }

  /**
   * Throws if the app must not write this command.
   * @param {Conversation} conversation
   * @param {string} type
   * @param {Content} data
   */
  checkWrite(conversation, type, data) {
    if (this.#isPlainMessage(type, data) && this.isEncrypted(conversation.id)) throw encrypted();
  }

  /**
   * Rejects if this command must not be sent.
   * @param {Conversation} conversation
   * @param {string} type
   * @param {Content} data
   */
  async checkSend(conversation, type, data) {
    if (this.#isPlainMessage(type, data)) await this.check(conversation);
  }

  /** Resolves if plain content may be sent now. Rejects with `encrypted`, or with the reason why the settings cannot be read. */
  async check(/** @type {Conversation} */ conversation) {
    const { connection, inbox } = this.#core;
    // Encryption may have been turned on while this device was away. Asking is quicker than waiting for the whole list.
    const isListed = connection.isOnline && inbox.isComplete && !inbox.isSyncing;
    const isCurrent = isListed && (conversation.summary || !conversation.hasStaleSettings);
    const mayChange = conversation.encryptionPolicy !== "never" && !this.isEncrypted(conversation.id);
    if (mayChange && !isCurrent) await this.#fetchSettings(conversation);
    if (this.isEncrypted(conversation.id)) throw encrypted();
  }

  async #fetchSettings(/** @type {Conversation} */ conversation) {
    try {
      const { settings } = await this.#core.connection.request("conversation:get", {
        conversation_id: conversation.id,
      });
      conversation.applySettings(settings);
      this.#core.touched(conversation);
    } catch (error) {
      // The conversation does not exist yet, or the user is not a member and cannot write in it.
      if (asError(error).code !== "not_found") throw error;
    }
  }

  #isPlainMessage(/** @type {string} */ type, /** @type {Content} */ { ciphertext, content }) {
    return !this.#core.encryption && MESSAGE_COMMANDS.includes(type) && (!ciphertext || Boolean(content));
  }
}
