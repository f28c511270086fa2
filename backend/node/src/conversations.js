// The calls of `Tertulia` about conversations and messages.

import { randomUUID } from "node:crypto";
import { acting, conversationPath, membersPath, messagePath, texts, userPath } from "./api.js";
import { readFeed } from "./feed.js";
import { segment, teamSegment, userSegment, userText } from "./ids.js";
import { StreamWriter, tempIdOf } from "./streams.js";

/** @import { ChangeOptions, Conversation, ConversationChange, Event, HistoryPage } from "./types.js" */
/** @import { Ban, ConversationSummary, Member, NewMessage, Role, TeamId, UserId } from "./types.js" */

export class ConversationCalls {
  #api;

  /** @param {import("./api.js").Api} api */
  constructor(api) {
    this.#api = api;
  }

  /**
   * Sends `to` a user, or in a conversation.
   * @param {NewMessage} message
   */
  async send(message) {
    const { to, conversation_id, as_user, temp_id, mentions, ...content } = message;
    if ((to == null) === (conversation_id == null)) throw new TypeError("pass either to or conversation_id");
    const path = to == null ? conversationPath(conversation_id) : userPath(to);
    const body = { ...content, mentions: mentions && texts(mentions) };
    return this.#api.change("POST", `${path}/messages`, body, { as_user, temp_id });
  }

  /**
   * @param {string} conversationId
   * @param {string} messageId
   * @param {ChangeOptions} [options]
   */
  async deleteMessage(conversationId, messageId, options) {
    return this.#api.change("DELETE", messagePath(conversationId, messageId), {}, options);
  }

  /** Every event of every conversation. After a `reset`, drop what you have: the feed goes on from its start. */
  feed(/** @type {import("./types.js").FeedOptions} */ options = {}) {
    return readFeed((query) => this.#api.call("GET", "/feed", query), options);
  }

  /**
   * Sends a signal to the members who are online. It is not stored, and may be lost or arrive twice.
   * @param {string} conversationId
   * @param {string} name
   * @param {object} [data]
   * @param {{ user_ids?: readonly UserId[], as_user?: UserId }} [options]
   */
  async signal(conversationId, name, data, { user_ids, as_user, ...unknown } = {}) {
    // Ignoring a misspelt option would send the signal to all members.
    for (const key of Object.keys(unknown)) throw new TypeError(`unknown option ${key}: expected user_ids or as_user`);
    const body = { name, data, user_ids: user_ids && texts(user_ids) };
    await this.#api.call("POST", `${conversationPath(conversationId)}/signals`, acting(as_user), body);
  }

  /**
   * Streams `chunks` to the members, then sends them as a message and returns it. An error cancels the stream. Text
   * beyond 16 KiB continues in further messages, which inherit only `as_user`, `thread`, `silent`, `markdown`, `custom`
   * and `app_data`. Without text or files, nothing is sent and the result is `undefined`.
   * @param {string} conversationId
   * @param {import("./streams.js").Chunks} chunks
   * @param {Omit<NewMessage, "to" | "conversation_id" | "content">} [options]
   */
  async stream(conversationId, chunks, options = {}) {
    const { as_user, temp_id: firstId = randomUUID(), thread, silent, custom, app_data } = options;
    const markdown = (options.markdown ?? true) || undefined;
    const [path, query] = [`${conversationPath(conversationId)}/streams`, acting(as_user)];
    const tempId = () => tempIdOf(firstId, writer.part);
    /** @type {Event[]} */
    const sent = [];
    const send = async (/** @type {string | undefined} */ content) => {
      const fields = writer.part ? { as_user, thread, silent, custom, app_data } : options;
      const message = { ...fields, conversation_id: conversationId, temp_id: tempId(), content, markdown };
      sent.push(await this.send(message));
    };
    const cancel = async () => {
      // A `temp_id` of only dots cannot be a path segment, so its stream is left to expire.
      if (!/[^.]/.test(tempId())) return;
      await this.#api.call("DELETE", `${path}/${encodeURIComponent(tempId())}`, query).catch(() => {});
    };
    /** @type {StreamWriter} */
    const writer = new StreamWriter((offset, text) => {
      const if_last_message_no = writer.part ? undefined : options.if_last_message_no;
      const delta = { temp_id: tempId(), thread, if_last_message_no, offset, text, markdown };
      return this.#api.call("POST", path, query, delta);
    }, send);
    try {
      const content = await writer.write(chunks);
      if (content.trim()) await send(content);
      else await (!writer.part && options.attachments?.length ? send(undefined) : cancel());
      return sent[0];
    } catch (error) {
      await cancel();
      throw error;
    }
  }

  /**
   * The text so far of each open stream.
   * @param {string} conversationId
   * @returns {Promise<import("./streams.js").Stream[]>}
   */
  async streams(conversationId) {
    return (await this.#api.call("GET", `${conversationPath(conversationId)}/streams`)).streams;
  }

  /**
   * One page, oldest event first. Without `after_seq` and `before_seq`, it is the newest page. With `for_user`, it has only what that user can read.
   * @param {string} conversationId
   * @param {{ after_seq?: number, before_seq?: number, limit?: number, for_user?: UserId }} [query]
   * @returns {Promise<HistoryPage>}
   */
  async historyPage(conversationId, query) {
    const for_user = query?.for_user === undefined ? undefined : userText(query.for_user);
    return this.#api.call("GET", `${conversationPath(conversationId)}/messages`, { ...query, for_user });
  }

  /**
   * All events after `after_seq`, oldest first. Pages are fetched as you iterate.
   * @param {string} conversationId
   * @param {{ after_seq?: number, page_size?: number }} [options]
   * @returns {AsyncGenerator<Event, void>}
   */
  async *history(conversationId, { after_seq = 0, page_size = 200 } = {}) {
    for (;;) {
      const { events, has_more } = await this.historyPage(conversationId, { after_seq, limit: page_size });
      yield* events;
      if (!has_more || !events.length) return;
      after_seq = events[events.length - 1].seq;
    }
  }

  /**
   * Replaces the message's whole content. Its `app_data` stays, unless you give another. A lock stays.
   * @param {string} conversationId
   * @param {string} messageId
   * @param {import("./types.js").Content & ChangeOptions & { mentions?: readonly UserId[] }} message
   */
  async editMessage(conversationId, messageId, message) {
    if (typeof message === "string") throw new TypeError("pass the new text as a field: { content }");
    const { as_user, temp_id, mentions, ...content } = message;
    const body = { ...content, mentions: mentions && texts(mentions) };
    return this.#api.change("PUT", messagePath(conversationId, messageId), body, { as_user, temp_id });
  }

  /**
   * One message, as `history` returns it.
   * @param {string} conversationId
   * @param {string} messageId
   * @returns {Promise<Event>}
   */
  async getMessage(conversationId, messageId) {
    return this.#api.call("GET", messagePath(conversationId, messageId));
  }

  /**
   * Replaces the message's `app_data`, which users cannot write, and leaves the rest. Returns the edit.
   * @param {string} conversationId
   * @param {string} messageId
   * @param {import("./types.js").Custom} appData
   * @param {Pick<ChangeOptions, "temp_id">} [options]
   */
  async setAppData(conversationId, messageId, appData, { temp_id } = {}) {
    const path = `${messagePath(conversationId, messageId)}/app-data`;
    return this.#api.change("PUT", path, { app_data: appData }, { temp_id });
  }

  /**
   * @param {string} conversationId
   * @param {string} messageId
   * @param {string} emoji
   * @param {ChangeOptions & { change?: "add" | "remove" }} [options]
   */
  async react(conversationId, messageId, emoji, { change, ...options } = {}) {
    return this.#api.change("POST", `${messagePath(conversationId, messageId)}/reactions`, { emoji, change }, options);
  }

  /**
   * Who has reacted, and how. Pages are fetched as you iterate.
   * @param {string} conversationId
   * @param {string} messageId
   * @returns {AsyncGenerator<{ user_id: string, emojis: string[] }, void>}
   */
  async *reactions(conversationId, messageId) {
    const path = `${messagePath(conversationId, messageId)}/reactions`;
    yield* this.#api.pages(path, {}, "users", (last) => ({ after: last.user_id }));
  }

  /**
   * A message and its replies, oldest first. Pages are fetched as you iterate.
   * @param {string} conversationId
   * @param {string} messageId
   * @returns {AsyncGenerator<Event, void>}
   */
  async *thread(conversationId, messageId) {
    const path = `${conversationPath(conversationId)}/threads/${segment(messageId)}`;
    yield* this.#api.pages(path, { after_seq: 0 }, "messages", (last) => ({ after_seq: last.seq }));
  }

  /**
   * @param {string} conversationId
   * @param {UserId} user
   * @param {number} seq
   */
  async markDelivered(conversationId, user, seq) {
    await this.#api.call("PUT", `${membersPath(conversationId)}/${userSegment(user)}/delivered`, {}, { seq });
  }

  /**
   * @param {string} conversationId
   * @param {UserId} user
   * @param {number} seq
   */
  async markRead(conversationId, user, seq) {
    await this.#api.call("PUT", `${membersPath(conversationId)}/${userSegment(user)}/read`, {}, { seq });
  }

  /**
   * Changes the user's own settings for a conversation, such as whether it is pinned or muted.
   * @param {string} conversationId
   * @param {UserId} user
   * @param {import("./types.js").KeptChange} change
   */
  async keep(conversationId, user, change) {
    await this.#api.call("PATCH", `${membersPath(conversationId)}/${userSegment(user)}/kept`, {}, { change });
  }

  /**
   * Sends a typing indicator. It lasts six seconds unless it is repeated.
   * @param {string} conversationId
   * @param {{ as_user?: UserId, typing?: boolean }} [options]
   */
  async typing(conversationId, { as_user, ...body } = {}) {
    await this.#api.call("PUT", `${conversationPath(conversationId)}/typing`, acting(as_user), {
      typing: true,
      ...body,
    });
  }

  /**
   * Creates the two users' conversation if necessary, and applies `settings`. Each `key` names a separate conversation.
   * @param {UserId} user
   * @param {UserId} other
   * @param {{ key?: string, settings?: ConversationChange["settings"] }} [options]
   * @returns {Promise<Conversation>}
   */
  async openDirect(user, other, options = {}) {
    return this.#api.call("PUT", `/direct/${userSegment(user)}/${userSegment(other)}`, {}, options);
  }

  /**
   * Ends all memberships, and removes the content from stores and devices. This cannot be undone.
   * @param {string} conversationId
   */
  async deleteConversation(conversationId) {
    await this.#api.call("DELETE", conversationPath(conversationId));
  }

  /**
   * The members who are online. Not for large groups.
   * @param {string} conversationId
   * @returns {Promise<string[]>}
   */
  async online(conversationId) {
    return (await this.#api.call("GET", `${conversationPath(conversationId)}/online`)).user_ids;
  }

  /**
   * `as_user` owns the group. Without it the app does, and the group needs no members. The event has its
   * `conversation_id`.
   * @param {string} name
   * @param {readonly UserId[]} [users]
   * @param {ChangeOptions & { conversation_id?: string, settings?: ConversationChange["settings"] }} [options]
   */
  async createGroup(name, users = [], { conversation_id, settings, ...options } = {}) {
    return this.#api.change(
      "POST",
      "/conversations",
      { name, user_ids: texts(users), conversation_id, settings },
      options,
    );
  }

  /**
   * @param {string} conversationId
   * @returns {Promise<Conversation>}
   */
  async getConversation(conversationId) {
    return this.#api.call("GET", conversationPath(conversationId));
  }

  /**
   * @param {string} conversationId
   * @param {string} name
   * @param {ChangeOptions} [options]
   */
  async renameGroup(conversationId, name, options) {
    return this.#api.change("PATCH", conversationPath(conversationId), { name }, options);
  }

  /**
   * @param {string} conversationId
   * @param {ConversationChange} change
   * @param {ChangeOptions} [options]
   */
  async updateConversation(conversationId, change, options) {
    return this.#api.change("PATCH", `${conversationPath(conversationId)}/settings`, { change }, options);
  }

  /**
   * All members. Pages are fetched as you iterate.
   * @param {string} conversationId
   * @param {{ page_size?: number }} [options]
   * @returns {AsyncGenerator<Member, void>}
   */
  async *members(conversationId, { page_size = 500 } = {}) {
    const query = { limit: page_size };
    yield* this.#api.pages(membersPath(conversationId), query, "members", (last) => ({ after: last.user_id }));
  }

  /**
   * @param {string} conversationId
   * @param {readonly UserId[]} users
   * @param {ChangeOptions} [options]
   */
  async addMembers(conversationId, users, options) {
    return this.#api.change("POST", membersPath(conversationId), { user_ids: texts(users) }, options);
  }

  /**
   * @param {string} conversationId
   * @param {readonly UserId[]} users
   * @param {ChangeOptions} [options]
   */
  async removeMembers(conversationId, users, options) {
    return this.#api.change("POST", `${membersPath(conversationId)}/remove`, { user_ids: texts(users) }, options);
  }

  /**
   * @param {string} conversationId
   * @param {UserId} user
   * @param {ChangeOptions} [options]
   */
  async removeMember(conversationId, user, options) {
    return this.#api.change("DELETE", `${membersPath(conversationId)}/${userSegment(user)}`, {}, options);
  }

  /**
   * @param {string} conversationId
   * @param {UserId} user
   * @param {Role} role
   * @param {ChangeOptions} [options]
   */
  async setRole(conversationId, user, role, options) {
    return this.#api.change("PATCH", `${membersPath(conversationId)}/${userSegment(user)}`, { role }, options);
  }

  /**
   * Bans users, and removes those who are members. Until `unban` they can neither join nor be added. The group's
   * admins cannot lift a ban that is `locked`.
   * @param {string} conversationId
   * @param {readonly UserId[]} users
   * @param {ChangeOptions & { locked?: boolean }} [options]
   */
  async ban(conversationId, users, { locked, ...options } = {}) {
    const path = `${conversationPath(conversationId)}/bans${locked ? "?locked=true" : ""}`;
    return this.#api.change("POST", path, { user_ids: texts(users) }, options);
  }

  /**
   * @param {string} conversationId
   * @param {UserId} user
   * @param {ChangeOptions} [options]
   */
  async unban(conversationId, user, options) {
    return this.#api.change("DELETE", `${conversationPath(conversationId)}/bans/${userSegment(user)}`, {}, options);
  }

  /**
   * All bans. Pages are fetched as you iterate.
   * @param {string} conversationId
   * @param {{ page_size?: number }} [options]
   * @returns {AsyncGenerator<Ban, void>}
   */
  async *bans(conversationId, { page_size = 500 } = {}) {
    const path = `${conversationPath(conversationId)}/bans`;
    yield* this.#api.pages(path, { limit: page_size }, "bans", (last) => ({ after: last.user_id }));
  }

  /**
   * Lets the user watch a room until this time. It replaces an earlier grant. If the user had 100, the grant for another room
   * ends: `onDisplaced` gets that room's id, and by default emits a warning.
   * @param {string} conversationId
   * @param {UserId} user
   * @param {{ expires_at_ms: number, onDisplaced?: (conversationId: string) => void }} grant
   */
  async grant(conversationId, user, grant) {
    await this.#give(`${conversationPath(conversationId)}/grants/${userSegment(user)}`, grant);
  }

  /**
   * Like `grant`, but for all rooms with this `room_set`.
   * @param {string} roomSet
   * @param {UserId} user
   * @param {{ expires_at_ms: number, onDisplaced?: (conversationId: string) => void }} grant
   */
  async grantSet(roomSet, user, grant) {
    await this.#give(`/room-sets/${teamSegment(roomSet)}/grants/${userSegment(user)}`, grant);
  }

  /**
   * @param {string} path
   * @param {{ expires_at_ms: number, onDisplaced?: (conversationId: string) => void }} grant
   */
  async #give(path, { onDisplaced, ...grant }) {
    const room = await this.#api.call("PUT", path, {}, grant);
    if (room && onDisplaced) onDisplaced(room);
    else if (room) process.emitWarning(`a user has 100 grants, so the one for the room ${room} has ended`);
  }

  /**
   * @param {string} roomSet
   * @param {UserId} user
   */
  async revokeSetGrant(roomSet, user) {
    await this.#api.call("DELETE", `/room-sets/${teamSegment(roomSet)}/grants/${userSegment(user)}`);
  }

  /**
   * Makes a former member's devices delete the group's messages and remove the group from their list.
   * @param {string} conversationId
   * @param {UserId} user
   */
  async clearForFormerMember(conversationId, user) {
    await this.#api.call("POST", `${membersPath(conversationId)}/${userSegment(user)}/clear`);
  }

  /**
   * @param {string} conversationId
   * @param {UserId} user
   */
  async revokeGrant(conversationId, user) {
    await this.#api.call("DELETE", `${conversationPath(conversationId)}/grants/${userSegment(user)}`);
  }

  /**
   * Makes users follow a room. Resolves with those who were left out because they have no access.
   * @param {string} conversationId
   * @param {readonly UserId[]} users
   * @returns {Promise<string[]>}
   */
  async addFollowers(conversationId, users) {
    const path = `${conversationPath(conversationId)}/followers`;
    return (await this.#api.call("POST", path, {}, { user_ids: texts(users) })).left_out;
  }

  /**
   * @param {string} conversationId
   * @param {UserId} user
   */
  async removeFollower(conversationId, user) {
    await this.#api.call("DELETE", `${conversationPath(conversationId)}/followers/${userSegment(user)}`);
  }

  /**
   * The ids of a room's followers. Pages are fetched as you iterate.
   * @param {string} conversationId
   * @param {{ page_size?: number }} [options]
   * @returns {AsyncGenerator<string, void>}
   */
  async *followers(conversationId, { page_size = 500 } = {}) {
    const path = `${conversationPath(conversationId)}/followers`;
    yield* this.#api.pages(path, { limit: page_size }, "user_ids", (after) => ({ after }));
  }

  /**
   * All conversations, or those of one type or team, in no useful order. Pages are fetched as you iterate.
   * @param {{ type?: string, team?: TeamId, page_size?: number }} [options]
   * @returns {AsyncGenerator<ConversationSummary, void>}
   */
  async *allConversations(options = {}) {
    if (typeof options !== "object") throw new TypeError("expected options, such as { type }");
    yield* this.#api.directory("conversations", options, { type: options.type });
  }
}
