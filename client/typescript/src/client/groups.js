// Making and changing groups, by way of the outbox as everything that makes an event.

import { newSecret } from "../environment.js";
import { OutboxFull } from "../errors.js";
import { checkedUser, newUlid } from "../model/ids.js";
import { patiently } from "./patience.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Role} Role */

/**
 * @typedef {object} GroupsParts
 * @property {Pick<import("./connection.js").Connection, "request">} connection
 * @property {import("./outbox.js").Outbox} outbox
 * @property {import("../environment.js").FillRandom | undefined} random
 * @property {(id: string) => Conversation} ensure makes a conversation known
 * @property {(conversation: Conversation, type: string, data: object) => Promise<import("./outbox.js").Outgoing>} add
 */

/** The commands that add others, who may be left out. */
export const ADDITIONS = ["conversation:create", "conversation:add"];

export class Groups {
  #parts;

  /** @param {GroupsParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  /**
   * It can be written to at once, offline too: what is sent to it waits for it. The event `leftOut` names those who do not get in.
   * @param {string} name
   * @param {(string | number)[]} userIds of the others
   * @param {import("../protocol.js").ConversationChange["settings"]} [settings]
   */
  async create(name, userIds, settings) {
    const { add, ensure, outbox, random } = this.#parts;
    if (outbox.isFull) throw new OutboxFull();
    const users = userIds.map(checkedUser);
    const nowMs = Date.now();
    const conversation = ensure(newUlid(nowMs, random));
    Object.assign(conversation, { kind: "group", name, lastAtMs: nowMs });
    // What is written before the server answers must already be encrypted.
    if (settings?.encrypted) conversation.settings = { ...conversation.settings, encrypted: true };
    if (settings?.encryption_on) conversation.settings = { ...conversation.settings, encryption_on: true };
    const data = { conversation_id: conversation.id, name, user_ids: users, ...(settings && { settings }) };
    await add(conversation, "conversation:create", data);
    return conversation;
  }

  /**
   * @param {Conversation} conversation
   * @param {string} name
   */
  rename(conversation, name) {
    return this.#change(conversation, "conversation:rename", { name });
  }

  /**
   * Once the server has answered, the result has `leftOut`. It fails with `forbidden` if all are left out.
   * @param {Conversation} conversation
   * @param {(string | number)[]} userIds
   */
  async add(conversation, userIds) {
    return this.#change(conversation, "conversation:add", { user_ids: userIds.map(checkedUser) });
  }

  /**
   * @param {Conversation} conversation
   * @param {(string | number)[]} userIds
   */
  async remove(conversation, userIds) {
    return this.#change(conversation, "conversation:remove", { user_ids: userIds.map(checkedUser) });
  }

  /**
   * Removes those who are members. Until `unban` they can neither join nor be added.
   * @param {Conversation} conversation
   * @param {(string | number)[]} userIds
   * @param {{ removeMessages?: boolean }} [options] for one user: also deletes their messages and reactions here
   */
  async ban(conversation, userIds, { removeMessages } = {}) {
    const data = { user_ids: userIds.map(checkedUser), ...(removeMessages && { remove_messages: true }) };
    return this.#change(conversation, "conversation:ban", data);
  }

  /**
   * @param {Conversation} conversation
   * @param {(string | number)[]} userIds
   */
  async unban(conversation, userIds) {
    return this.#change(conversation, "conversation:unban", { user_ids: userIds.map(checkedUser) });
  }

  /**
   * @param {Conversation} conversation
   * @param {string | number} userId
   * @param {Role} role
   */
  async setRole(conversation, userId, role) {
    return this.#change(conversation, "conversation:role", { user_id: checkedUser(userId), role });
  }

  /**
   * Resolves with a code: whoever has it and the group's id may `join` until then.
   * @param {Conversation} conversation
   * @param {number} expiresAtMs
   */
  async invite(conversation, expiresAtMs) {
    const invite = { code: newSecret(this.#parts.random), expires_at_ms: expiresAtMs };
    await this.#change(conversation, "conversation:update", { change: { invite } });
    return invite.code;
  }

  /**
   * A page of the open groups of the user's team, in no useful order. It needs a connection, and counts as a search.
   * @param {{ after?: string, limit?: number }} [options] `after` is the last group of the page before; `limit` is at most 50
   * @returns {Promise<{ groups: import("../protocol.js").OpenGroup[], has_more: boolean }>}
   */
  browse(options = {}) {
    return patiently(() => this.#parts.connection.request("group:browse", options));
  }

  /**
   * An open group, or any with the code of an invitation.
   * @param {string} id
   * @param {string} [code]
   */
  async join(id, code) {
    if (this.#parts.outbox.isFull) throw new OutboxFull();
    // Events name it in capitals, however it was typed.
    const conversation = this.#parts.ensure(id.trim().toUpperCase());
    conversation.kind ??= "group";
    await this.#change(conversation, "conversation:join", { code });
    return conversation;
  }

  leave(/** @type {Conversation} */ conversation) {
    return this.#change(conversation, "conversation:leave", {});
  }

  /**
   * @param {Conversation} conversation
   * @param {string} type
   * @param {object} data
   */
  #change(conversation, type, data) {
    return this.#parts.add(conversation, type, { conversation_id: conversation.id, ...data });
  }
}
