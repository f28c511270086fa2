// Keeps plain text and plain files out of encrypted conversations.
//
// A conversation counts as encrypted once this device has seen ciphertext, `encrypted` or `encryption_on` in it, and
// stays so: a later plain message, which anybody can send, does not undo that. A write is checked when the app makes
// it, and again before each attempt to send it, after a look at the recent events that the client does not hold.
//
// Where the server refuses ciphertext, other members' ciphertext does not count, because the app has turned encryption
// off. The conversation still counts as encrypted if this user has encrypted there, or if encryption was required.
//
// If the client has the option `encryption`, that plug-in decides which conversations are encrypted, and handles their
// messages.

import { CommandError, asError } from "../errors.js";
import { userKey } from "../model/ids.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Content} Content */
/** @typedef {import("../protocol.js").Event} Event */

/** How many of the newest events are searched for ciphertext. */
const LOOKBACK_EVENTS = 200;
/** The page size for missed events: enough for most gaps, and small enough for a slow network. */
const MISSED_PAGE = 20;
const MESSAGE_COMMANDS = ["dm:send", "dm:edit", "schedule:set", "stream:append"];

export const encrypted = () =>
  new CommandError({
    code: "encrypted",
    message: "the conversation is encrypted, and this would be sent unencrypted",
    retryable: false,
  });

const showsEncryption = (/** @type {Event | undefined} */ event) =>
  event?.ciphertext !== undefined || event?.settings?.encrypted === true || event?.settings?.encryption_on === true;

/** The entry for a conversation that stays encrypted under any policy. */
const forGood = (/** @type {string} */ id) => `${id}.always`;
/** Ends the entry for a conversation that the user wants encrypted, until a client with `encryption` takes it over. */
const WANTED = ".wanted";

/** Events up to this `seq` need no check: they were checked already, are too old, or cannot be read. */
function floorOf(/** @type {Conversation} */ conversation, /** @type {number} */ newestSeq) {
  const { checkedSeq, joinedSeq, beginsAtSeq, goneSeq } = conversation;
  return Math.max(checkedSeq, newestSeq - LOOKBACK_EVENTS, joinedSeq - 1, beginsAtSeq - 1, goneSeq);
}

export class PlaintextGuard {
  #core;
  #prefix;
  #isAllowed;
  /** @type {Set<string>} encrypted conversations. They are stored with the outbox, because a cache may be dropped */
  #ids = new Set();

  /**
   * @param {import("./core.js").Core} core
   * @param {import("./options.js").ClientOptions["allowPlaintext"]} allowed
   */
  constructor(core, allowed) {
    this.#core = core;
    this.#prefix = `tertulia.encrypted.${userKey(core.userId)}.`;
    // Large groups allow plain text: no client encrypts them, and one member's ciphertext must not block everyone.
    this.#isAllowed = (/** @type {Conversation} */ it) =>
      it.encryptionPolicy !== "required" &&
      (it.kind === "large_group" ||
        (!it.acceptsCiphertext && !this.#ids.has(forGood(it.id))) ||
        (typeof allowed === "function" ? allowed(it) : allowed) === true);
  }

  /** Rejects with a `StorageError`. */
  async load() {
    for (const key of await this.#core.store.keys(this.#prefix)) this.#ids.add(key.slice(this.#prefix.length));
  }

  /**
   * Looks for ciphertext in what the client holds of a conversation.
   * @param {Conversation} conversation
   * @param {Event} [message] an additional event to check
   */
  observe(conversation, message) {
    const { id, log, settings, summary } = conversation;
    const holds = (/** @type {typeof showsEncryption} */ fits) =>
      [summary?.message, message].some(fits) || log.events.some(fits);
    if (settings.encrypted || settings.encryption_on || holds(showsEncryption)) {
      this.#remember(id);
      const isOwn = (/** @type {Event | undefined} */ it) =>
        it?.ciphertext !== undefined && it.sender_id === this.#core.userId;
      if (settings.encrypted || holds(isOwn)) this.#remember(forGood(id));
    }
    if (log.firstSeq <= floorOf(conversation, log.knownSeq) + 1) {
      conversation.checkedSeq = Math.max(conversation.checkedSeq, log.lastSeq);
    }
  }

  /** Refuses plain content from now on, and stores the request for `handOver`. */
  async encryptLater(/** @type {Conversation} */ { id, to }) {
    this.#remember(id);
    this.#remember(forGood(id));
    await this.#core.store.set(this.#prefix + id + WANTED, JSON.stringify({ to }));
  }

  /** Turns encryption on where an earlier client without it was asked to. Rejects if that cannot be stored. */
  async handOver(/** @type {import("./options.js").ClientOptions["encryption"]} */ encryption) {
    const { conversations, store } = this.#core;
    if (!encryption?.setEncrypted) return;
    for (const entry of [...this.#ids].filter((it) => it.endsWith(WANTED))) {
      const conversation = conversations.ensure(entry.slice(0, -WANTED.length));
      // The server does not know a direct conversation without messages.
      const { to } = JSON.parse((await store.get(this.#prefix + entry)) ?? "{}");
      if (to) conversation.setPeer(to);
      await encryption.setEncrypted(conversation, true);
      await store.remove(this.#prefix + entry);
    }
  }

  /** Whether the conversation is known to be encrypted. */
  isEncrypted(/** @type {string} */ id) {
    const { conversations, encryption } = this.#core;
    const conversation = conversations.get(id);
    if (!conversation) return this.#ids.has(id);
    if (encryption) return !encryption.mayStream?.(conversation);
    return (this.#ids.has(id) || conversation.encryptionPolicy === "required") && !this.#isAllowed(conversation);
  }

  /** Whether the conversation is encrypted, and this client cannot encrypt. */
  needsEncryption(/** @type {Conversation} */ conversation) {
    return !this.#core.encryption && this.isEncrypted(conversation.id);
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

  /**
   * Resolves if plain content may be sent now. Rejects with `encrypted`, or with the reason why the events cannot be read.
   * @param {Conversation} conversation
   * @param {number} [afterSeq] the conversation's newest event when the content was written
   */
  async check(conversation, afterSeq = 0) {
    const { encryption } = this.#core;
    if (!encryption && this.#isAllowed(conversation)) return;
    if (conversation.isOnlyWatched && !this.isEncrypted(conversation.id)) return;
    // With the option `encryption` the user can turn encryption off, so only new, unseen events count.
    const ignoredSeq = encryption ? Math.max(afterSeq, conversation.log.lastSeq) : 0;
    if (!this.isEncrypted(conversation.id) && (await this.#lookBack(conversation, ignoredSeq))) {
      this.#remember(conversation.id);
      throw encrypted();
    }
    if (this.isEncrypted(conversation.id)) throw encrypted();
  }

  #isPlainMessage(/** @type {string} */ type, /** @type {Content} */ { ciphertext, content }) {
    return !this.#core.encryption && MESSAGE_COMMANDS.includes(type) && (!ciphertext || Boolean(content));
  }

  #remember(/** @type {string} */ id) {
    if (this.#ids.has(id)) return;
    this.#ids.add(id);
    void this.#core.store.set(this.#prefix + id, "1");
    this.#core.changed();
  }

  /**
   * Fetches the recent events that the client has not seen. Resolves with whether one has ciphertext.
   * @param {Conversation} conversation
   * @param {number} ignoredSeq events up to this one do not count
   */
  async #lookBack(conversation, ignoredSeq) {
    const { cache, connection, inbox } = this.#core;
    const { id, log } = conversation;
    const isEncrypted = (/** @type {Event} */ it) => it.seq > ignoredSeq && showsEncryption(it);
    let [newestSeq, beforeSeq] = [log.knownSeq, log.knownSeq + 1];
    // Asking for this conversation is quicker than waiting for the whole list.
    if (!connection.isOnline || !inbox.isComplete || inbox.isSyncing) {
      const missed = await this.#page(conversation, { after_seq: newestSeq, limit: MISSED_PAGE });
      if (missed.events.some(isEncrypted)) return true;
      newestSeq = missed.last_seq;
      if (missed.has_more || newestSeq < beforeSeq) beforeSeq = newestSeq + 1;
    }
    for (;;) {
      if (log.last && beforeSeq <= log.lastSeq + 1) beforeSeq = Math.min(beforeSeq, log.firstSeq);
      const limit = beforeSeq - 1 - Math.max(ignoredSeq, floorOf(conversation, newestSeq));
      if (limit <= 0) break;
      const { events, has_more: hasMore } = await this.#page(conversation, { before_seq: beforeSeq, limit });
      if (events.some(isEncrypted)) return true;
      beforeSeq = hasMore ? Math.min(beforeSeq - 1, events[0]?.seq ?? 0) : 0;
    }
    // A reset replaces the window and renumbers the events, which makes this result invalid.
    if (ignoredSeq === 0 && conversation.log === log && newestSeq > conversation.checkedSeq) {
      conversation.checkedSeq = newestSeq;
      cache?.touch(id);
    }
    return false;
  }

  /**
   * @param {Conversation} conversation
   * @param {{ before_seq?: number, after_seq?: number, limit: number }} range
   * @returns {Promise<Pick<import("../protocol.js").HistoryPage, "events" | "has_more" | "last_seq">>}
   */
  async #page(conversation, range) {
    try {
      return await this.#core.history.request(conversation, range);
    } catch (error) {
      // The conversation does not exist yet, or the user is not a member and cannot write in it.
      if (asError(error).code === "not_found") return { events: [], has_more: false, last_seq: 0 };
      throw error;
    }
  }
}
