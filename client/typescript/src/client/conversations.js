// All conversations of a user, by id.

import { Conversation } from "../model/conversation.js";

export class Conversations {
  #me;
  /** @type {Map<string, Conversation>} */
  #all = new Map();

  constructor(/** @type {string} */ me) {
    this.#me = me;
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
    const conversation = new Conversation(id, this.#me);
    this.#all.set(id, conversation);
    return conversation;
  }

  /** One that never came into being, or that is of another life. */
  forget(/** @type {string} */ id) {
    this.#all.delete(id);
  }

  get unread() {
    return this.all.reduce((sum, conversation) => sum + conversation.unread, 0);
  }

  /** What is in the outbox tells of conversations too. */
  restore(/** @type {import("./outbox.js").Outgoing} */ { conversationId, type, data }) {
    const conversation = this.ensure(conversationId);
    if (data.to) conversation.setPeer(data.to);
    if (type === "conversation:create") Object.assign(conversation, { kind: "group", name: data.name });
    if (type === "conversation:join") conversation.kind ??= "group";
  }
}
