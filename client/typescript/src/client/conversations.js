// All conversations of a user, by id.

import { Conversation } from "../model/conversation.js";

const TOMBSTONES_MAX = 1_000;

export class Conversations {
  #me;
  #cluster;
  #blocks;
  /** @type {Map<string, Conversation>} */
  #all = new Map();
  /** @type {Map<string, number>} the last event of each deleted one, so that a late push does not bring it back */
  tombstones = new Map();

  /**
   * @param {string} me
   * @param {{ encryption: import("../protocol.js").EncryptionPolicy }} [cluster]
   * @param {import("../model/conversation.js").BlockedUsers} [blocks]
   */
  constructor(me, cluster, blocks) {
    this.#blocks = blocks;
    this.#me = me;
    this.#cluster = cluster;
  }

  get all() {
    return [...this.#all.values()];
  }

  get(/** @type {string} */ id) {
    return this.#all.get(id) ?? null;
  }

  ensure(/** @type {string} */ id) {
    const known = this.#all.get(id);
    if (known) return known;
    const conversation = new Conversation(id, this.#me, this.#cluster, this.#blocks);
    conversation.deletedSeq = this.deletedSeqOf(id);
    this.#all.set(id, conversation);
    return conversation;
  }

  /** One that never came into being, or that is of another life. */
  forget(/** @type {string} */ id) {
    this.#all.delete(id);
  }

  /** Forgets one that was deleted. */
  bury(/** @type {Conversation} */ { id, deletedSeq }) {
    this.forget(id);
    const [oldest] = this.tombstones.set(id, deletedSeq).keys();
    if (this.tombstones.size > TOMBSTONES_MAX) this.tombstones.delete(oldest);
  }

  deletedSeqOf(/** @type {string} */ id) {
    return this.get(id)?.deletedSeq ?? this.tombstones.get(id) ?? 0;
  }

  /** @param {number} nowMs the server's time */
  badgeAt(nowMs) {
    return this.all.reduce((sum, it) => sum + it.badgeAt(nowMs), 0);
  }

  get unread() {
    return this.all.reduce((sum, conversation) => sum + conversation.unreadVisible, 0);
  }

  /** What is in the outbox tells of conversations too. */
  restore(/** @type {import("./outbox.js").Outgoing} */ { conversationId, type, data, fromAudience }) {
    const conversation = this.ensure(conversationId);
    if (fromAudience && !conversation.exists && !conversation.isOnlyWatched) conversation.setOnlyWatched(true);
    if (data.to) conversation.setPeer(data.to);
    if (type === "conversation:create") Object.assign(conversation, { kind: "group", name: data.name });
    if (type === "conversation:join") conversation.kind ??= "group";
  }
}
