// Messages that came in notifications. They are shown after a conversation's log until the server's own arrive, and never
// enter the log: a notification may be outdated, out of order or forged, and must not move a cursor or a read mark.

import { asError } from "../errors.js";
import { directConversationId, isDirectId, userKey } from "../model/ids.js";
import { isText } from "./checks.js";
import { messageOf } from "./payload.js";

/** @typedef {import("../protocol.js").Event} Event */

const CARRIED_MAX = 50;
/** The cluster cuts a title at 100 characters as people see them. */
const TITLE_LENGTH_MAX = 1024;

export class Carried {
  #core;
  #key;
  /** @type {Event[]} the oldest first */
  #events = [];
  /** @type {Set<string>} conversations that are known only from a notification */
  #unconfirmed = new Set();
  /** @type {string[]} deleted messages, whose notifications may still come */
  #withdrawn = [];
  /** @type {Map<string, string>} by conversation, the oldest first */
  #titles = new Map();

  constructor(/** @type {import("../client/core.js").Core} */ core) {
    this.#core = core;
    this.#key = `tertulia.notified1.${userKey(core.userId)}`;
    core.emitter.on("change", () => this.#drop((it) => !this.#isNeeded(it)));
    core.emitter.on("connection", (state) => {
      if (state !== "online") return;
      for (const event of this.#events) this.#verify(event.conversation_id, event);
      for (const id of this.#unconfirmed) this.#verify(id);
    });
  }

  async load() {
    try {
      /** @type {any[]} */
      const stored = JSON.parse((await this.#core.cacheStore?.get(this.#key)) ?? "[]");
      const events = stored.flatMap((it) => messageOf(it) ?? []);
      for (const event of events) this.#meet(event.conversation_id, event);
      for (const it of stored) this.#name(it?.conversation_id, it?.notification_title);
      if (stored.length > 0) this.#set(events.filter((it) => this.#isNeeded(it)));
    } catch {
      this.clear();
    }
  }

  /**
   * @param {import("./payload.js").PushData} data
   * @param {string} [title]
   */
  take({ type, conversationId: id, userId, eventId, seq = 0, event }, title) {
    if (type === "withdraw") return this.#withdraw(eventId);
    const { conversations } = this.#core;
    if (Math.max(seq, 1) <= conversations.deletedSeqOf(id)) return;
    this.#meet(id, event);
    const isRenamed = this.#name(id, title);
    const isNew = event && userId && !this.#events.some((it) => it.id === event.id) && this.#isNeeded(event);
    if (isNew) this.#set([...this.#events, event].slice(-CARRIED_MAX));
    else if (isRenamed) this.#set(this.#events);
    if (isNew || this.#unconfirmed.has(id)) this.#verify(id, event);
  }

  /** The title from a notification, until the server has confirmed the conversation and its messages. */
  titleOf(/** @type {string} */ id) {
    const isAwaited = this.#unconfirmed.has(id) || this.#events.some((it) => it.conversation_id === id);
    return isAwaited ? this.#titles.get(id) : undefined;
  }

  clear() {
    this.#titles.clear();
    this.#set([]);
  }

  /** Returns whether the title is new. */
  #name(/** @type {string} */ id, /** @type {unknown} */ title) {
    if (!isText(title) || !title.trim() || title.length > TITLE_LENGTH_MAX || title === this.#titles.get(id))
      return false;
    const [oldest] = this.#titles.set(id, title).keys();
    if (this.#titles.size > CARRIED_MAX) this.#titles.delete(oldest);
    return true;
  }

  #withdraw(/** @type {string | undefined} */ eventId) {
    if (!eventId) return;
    this.#withdrawn = [...this.#withdrawn, eventId].slice(-CARRIED_MAX);
    this.#drop((it) => it.id === eventId);
  }

  #meet(/** @type {string} */ id, /** @type {Event | undefined} */ event) {
    const { conversations, userId } = this.#core;
    if (this.#core.find(id)) return;
    // The user may have begun to follow a room that they watched earlier.
    conversations.forget(id);
    const [oldest] = this.#unconfirmed.add(id);
    if (this.#unconfirmed.size > CARRIED_MAX) this.#forget(oldest);
    const conversation = conversations.ensure(id);
    conversation.kind = isDirectId(id) ? "direct" : "group";
    if (event && directConversationId(userId, event.sender_id) === id) conversation.setPeer(event.sender_id);
    this.#core.changed();
  }

  #forget(/** @type {string} */ id) {
    const { conversations, outbox, shown } = this.#core;
    const isUsed = conversations.get(id)?.exists || shown?.id === id || outbox.of(id).length > 0;
    if (this.#unconfirmed.delete(id) && !isUsed) conversations.forget(id);
    this.#core.changed();
  }

  #isNeeded(/** @type {Event} */ event) {
    const { connection, conversations, shown, userId } = this.#core;
    const conversation = conversations.get(event.conversation_id);
    // Disappearing and encrypted messages are not shown early, because timers and decryption need the log.
    const isPlain = !event.timer && event.ciphertext === undefined && !event.deleted_at_ms;
    if (!conversation || !isPlain || event.sender_id === userId || this.#withdrawn.includes(event.id)) return false;
    const { log, goneSeq, leftSeq } = conversation;
    if (event.seq <= Math.max(log.lastSeq, goneSeq, leftSeq ?? 0)) return false;
    // A later event may have deleted the message. On screen, it stays while that event is fetched.
    return log.knownSeq <= event.seq || (conversation === shown && connection.isOnline);
  }

  /**
   * Drops a notification's data if the server does not confirm it. Offline, the check waits for the next connection.
   * @param {string} id
   * @param {Event} [event]
   */
  async #verify(id, event) {
    const query = { conversation_id: id, after_seq: event && event.seq - 1, limit: 1 };
    try {
      const [real] = (await this.#core.connection.request("history", query)).events;
      this.#unconfirmed.delete(id);
      this.#drop((it) => it === event && (real?.id !== it.id || real.content !== it.content || real.deleted_at_ms));
    } catch (error) {
      if (asError(error).retryable !== false) return;
      this.#drop((it) => it === event);
      this.#forget(id);
    }
  }

  #drop(/** @type {(event: Event) => boolean} */ isOver) {
    if (this.#events.some(isOver)) this.#set(this.#events.filter((it) => !isOver(it)));
  }

  #set(/** @type {Event[]} */ events) {
    const { conversations, cacheStore } = this.#core;
    for (const id of new Set([...this.#events, ...events].map((it) => it.conversation_id))) {
      const conversation = conversations.get(id);
      const own = events.filter((it) => it.conversation_id === id);
      if (conversation) conversation.notified = own.sort((a, b) => a.seq - b.seq);
    }
    this.#events = events;
    const stored = events.map((it) => ({ ...it, notification_title: this.titleOf(it.conversation_id) }));
    void (events.length > 0 ? cacheStore?.set(this.#key, JSON.stringify(stored)) : cacheStore?.remove(this.#key));
    this.#core.changed();
  }
}
