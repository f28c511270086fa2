// Reports which messages this user cannot decrypt, and finds the members who cannot decrypt the user's own (ADR 70).
//
// A read mark that has passed such a message stays on this device until the server has the report.

import { asError, lost } from "../errors.js";
import { ALGORITHM, rangesOver, reportsOf } from "../model/unreadable.js";
import { patiently, report } from "./patience.js";
import { UNREAD_REACH } from "./reading.js";

/** @import { Conversation } from "../model/conversation.js" */
/** @import { UnreadableRange } from "../model/unreadable.js" */
/** @import { Event } from "../protocol.js" */

const PAGE = 200;
/** The delay before messages are reported as unreadable, because their keys may still arrive. */
const REVIEW_AFTER_MS = 1_000;

export class UnreadableReports {
  #core;
  #prefix;
  /** @type {Map<string, number>} by conversation, the highest read mark that may be sent until the report is stored */
  #held = new Map();
  /** @type {Map<string, Promise<void>>} */
  #releasing = new Map();
  /** @type {Set<Conversation>} conversations that were shown since the last review */
  #shown = new Set();
  /**
   * @type {Set<string>} reports sent on this connection, so that two devices do not undo each other's in a loop
   */
  #reviewed = new Set();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  /**
   * @param {import("./core.js").Core} core
   * @param {string} userKey
   */
  constructor(core, userKey) {
    this.#core = core;
    this.#prefix = `tertulia.held-mark.${userKey}.`;
  }

  async load() {
    const { store } = this.#core;
    for (const key of await store.keys(this.#prefix))
      this.#held.set(key.slice(this.#prefix.length), Number(await store.get(key)) || 0);
  }

  /** The highest read mark that may be sent to the server now. */
  sendableSeq(/** @type {Conversation} */ { id, readSeq }, seq = readSeq) {
    return Math.min(seq, this.#held.get(id) ?? seq);
  }

  /** Holds the read mark back if moving it to `seq` may pass an unreadable message. Call it before the mark moves. */
  passing(/** @type {Conversation} */ conversation, /** @type {number} */ seq) {
    const { encryption, plaintext, store } = this.#core;
    const { id, log, readSeq } = conversation;
    const mayLackKey = (/** @type {Event} */ it) =>
      it.seq <= seq && (!encryption || encryption.lacksKey?.(it) || encryption.awaitsBackup?.(it));
    const mayHaveMore = !holds(conversation, readSeq, seq) && plaintext.isEncrypted(id);
    if (seq <= readSeq || this.#held.has(id) || !(mayHaveMore || this.#incoming(log.after(readSeq)).some(mayLackKey)))
      return;
    this.#held.set(id, readSeq);
    void store.set(this.#prefix + id, String(readSeq));
    void Promise.resolve().then(() => this.#releaseAll());
  }

  /** Resolves once the conversation's mark is not held back. Rejects if the connection is lost. */
  released(/** @type {Conversation} */ conversation) {
    const { id } = conversation;
    const releasing = this.#releasing.get(id) ?? this.#release(conversation).finally(() => this.#releasing.delete(id));
    this.#releasing.set(id, releasing);
    return releasing;
  }

  welcomed() {
    this.#reviewed.clear();
    this.#releaseAll();
  }

  /** Call it when messages, keys or the shown conversation may have changed. */
  changed() {
    const { connection, encryption, shown } = this.#core;
    if (!connection.isOnline) {
      clearTimeout(this.#timer);
      this.#timer = undefined;
    } else if (this.#held.size > 0 || encryption?.lackingKeys) {
      if (shown) this.#shown.add(shown);
      this.#timer ??= setTimeout(() => this.#reviewAll(), REVIEW_AFTER_MS);
    }
  }

  /** The members who cannot read a message of the user's, and have not been sent a copy. */
  by(/** @type {Event} */ message) {
    const { conversations, encryption, userId } = this.#core;
    const conversation = conversations.get(message.conversation_id);
    if (!conversation || message.sender_id !== userId) return [];
    const { keptByServer, members, hasMoreMembers, isGroup } = conversation;
    const users = new Set(encryption?.unreadableBy?.(message));
    for (const { reader_id: reader, state } of rangesOver(keptByServer, message)) {
      if (state !== "unreadable") users.delete(reader);
      else if (!isGroup || hasMoreMembers || members?.has(reader) !== false) users.add(reader);
    }
    return [...users];
  }

  /** Puts `unreadableBy` and `wasSentAgain` into an item, and corrects its ticks. */
  annotate(
    /** @type {Conversation} */ conversation,
    /** @type {import("../model/timeline.js").TimelineItem | null} */ item,
  ) {
    if (item?.type !== "message" || !item.event) return;
    const ranges = rangesOver(conversation.keptByServer, item.event);
    const isBeingDeleted = item.isDeleted && item.event.deleted_at_ms === undefined;
    const users = item.mine && !isBeingDeleted ? this.by(item.event) : [];
    if (users.length > 0) item.unreadableBy = users;
    if (ranges.some((it) => it.state === "sent_again")) item.wasSentAgain = true;
    if (item.progress === "read" && users.length + ranges.length > 0) item.progress = "delivered";
  }

  /** Records that the user has sent a copy of a message for these members. */
  async sentAgain(/** @type {Event} */ { conversation_id: id, sender_id, seq }, /** @type {string[]} */ readers) {
    const conversation = this.#core.conversations.get(id);
    if (!conversation) return;
    for (const reader_id of readers)
      await this.#send(conversation, { reader_id, sender_id, from_seq: seq, to_seq: seq, state: "sent_again" });
  }

  #incoming(/** @type {Event[]} */ events) {
    return events.filter(
      (it) => it.kind === "message" && it.algorithm === ALGORITHM && it.sender_id !== this.#core.userId,
    );
  }

  #releaseAll() {
    const { connection, conversations } = this.#core;
    for (const id of connection.isOnline ? this.#held.keys() : []) {
      const conversation = conversations.get(id);
      if (conversation) this.released(conversation).catch(unlessLost);
    }
  }

  async #release(/** @type {Conversation} */ conversation) {
    const core = this.#core;
    const { id } = conversation;
    let checkedSeq = this.#held.get(id);
    if (checkedSeq === undefined) return;
    await core.inbox.settled();
    if (!core.connection.isOnline) throw lost();
    const passedSeq = () => Math.max(conversation.readSeq, conversation.kept.cleared_seq);
    while (checkedSeq < passedSeq()) {
      const seq = passedSeq();
      const messages = this.#incoming(await this.#events(conversation, Math.max(checkedSeq, seq - UNREAD_REACH), seq));
      const lacking = new Set(core.encryption ? await core.encryption.lackingKeys?.(messages) : messages);
      const stateOf = (/** @type {Event} */ it) => (lacking.has(it) ? "unreadable" : undefined);
      for (const range of reportsOf(conversation.keptByServer, core.userId, messages, stateOf))
        await this.#send(conversation, range);
      checkedSeq = seq;
    }
    this.#held.delete(id);
    void core.store.remove(this.#prefix + id);
    core.marker.read(conversation, conversation.readSeq);
  }

  /** The events after one `seq` and up to another. They are fetched unless all are held. */
  async #events(/** @type {Conversation} */ conversation, /** @type {number} */ afterSeq, /** @type {number} */ seq) {
    const isHeld = holds(conversation, afterSeq, seq);
    const events = isHeld ? conversation.log.after(afterSeq) : [];
    for (let after_seq = afterSeq; !isHeld && after_seq < seq;) {
      const query = { conversation_id: conversation.id, after_seq, limit: PAGE };
      const page = await patiently(() => this.#core.connection.request("history", query)).catch(unlessGone);
      events.push(...(page?.events ?? []));
      after_seq = page?.has_more ? Math.max(after_seq + 1, events.at(-1)?.seq ?? seq) : seq;
    }
    return events.filter((it) => it.seq <= seq);
  }

  #reviewAll() {
    const { conversations, userId } = this.#core;
    this.#timer = undefined;
    this.#releaseAll();
    for (const it of conversations.all) {
      const wasShown = this.#shown.has(it);
      if (it.isMember && (wasShown || it.keptByServer.unreadable?.some((range) => range.reader_id === userId)))
        this.#review(it, { wasShown }).catch(unlessLost);
    }
    this.#shown.clear();
  }

  /**
   * Withdraws the reports of messages that can be read now. If the chat was shown, it also reports unread messages
   * whose keys will never arrive.
   */
  async #review(/** @type {Conversation} */ conversation, /** @type {{ wasShown: boolean }} */ { wasShown }) {
    const { encryption, userId } = this.#core;
    const { id, keptByServer: kept, log, readSeq } = conversation;
    const stateOf = (/** @type {Event} */ it) => {
      const isReported = rangesOver(kept, it).length > 0;
      if (!isReported && !(wasShown && it.seq > readSeq)) return undefined;
      const awaitsBackup = encryption?.awaitsBackup?.(it);
      if (typeof awaitsBackup === "object") void awaitsBackup.then(() => this.changed());
      if (!encryption?.lackingKeys || awaitsBackup) return undefined;
      if (!encryption.lacksKey?.(it)) return "readable";
      return isReported || encryption.isOlderThanDevice?.(it) ? "unreadable" : undefined;
    };
    for (const range of reportsOf(kept, userId, this.#incoming(log.events), stateOf)) {
      // The key includes `readSeq`, because moving the read mark may have reported the same range again.
      const name = JSON.stringify([id, range, readSeq]);
      if (this.#reviewed.has(name)) continue;
      this.#reviewed.add(name);
      await this.#send(conversation, range);
    }
  }

  async #send(/** @type {Conversation} */ conversation, /** @type {UnreadableRange} */ unreadable) {
    const core = this.#core;
    const data = { conversation_id: conversation.id, unreadable };
    const reply = await patiently(() => core.connection.request("conversation:keep", data)).catch(unlessGone);
    conversation.applyKept(reply?.kept);
    core.touched(conversation);
    core.changed();
  }
}

const holds = (/** @type {Conversation} */ { log }, /** @type {number} */ afterSeq, /** @type {number} */ seq) =>
  log.events.length > 0 && log.firstSeq <= afterSeq + 1 && log.lastSeq >= seq;

/** Ignores the error that means that the reader or the sender has left the conversation. */
function unlessGone(/** @type {unknown} */ error) {
  if (asError(error).code !== "not_found") throw error;
  return undefined;
}

/** Ignores a lost request, because the next connection tries again. */
function unlessLost(/** @type {unknown} */ error) {
  if (asError(error).code !== "lost") report("conversation:keep", error);
}
