// The routes under `/v1/app`.

import { randomUUID } from "node:crypto";
import { TertuliaError } from "./errors.js";
import { segment, userSegment, userText } from "./ids.js";
import { Transport } from "./transport.js";

/** @import { Attachment, ChangeOptions, ClientOptions, Conversation, ConversationChange, Event } from "./types.js" */
/** @import { HistoryPage, Member, NewMessage, Role, Session, User, UserId } from "./types.js" */
/** @import { Removal, ReportDetails, ReportOutcome, ReportSummary } from "./types.js" */
/** @import { ListedSanction, NewSanction } from "./types.js" */

/** A cluster, as the app's back end sees it. Every change to a conversation returns its event. */
export class Tertulia {
  #base;
  #headers;
  #transport;

  /** @param {ClientOptions} options */
  constructor(options) {
    const url = String(options.url);
    const key = options.apiKey?.trim() ?? "";
    if (!/^https?:\/\/[^?#@]+$/i.test(url) || !URL.canParse(url)) {
      throw new RangeError("url must be the address of a router or its balancer, such as https://chat.example.org");
    }
    if (!/^[ -~]+$/.test(key))
      throw new RangeError("apiKey must be one line of ASCII, as `tertuliactl api-key` prints it");
    this.#base = `${url.replace(/\/+$/, "")}/v1/app`;
    this.#headers = { authorization: `Bearer ${key}`, "content-type": "application/json" };
    this.#transport = new Transport(options);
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
    return this.#change("POST", `${path}/messages`, body, { as_user, temp_id });
  }

  /**
   * @param {string} conversationId
   * @param {string} messageId
   * @param {ChangeOptions} [options]
   */
  async deleteMessage(conversationId, messageId, options) {
    return this.#change("DELETE", `${conversationPath(conversationId)}/messages/${segment(messageId)}`, {}, options);
  }

  /**
   * One page, oldest event first. Without `after_seq` and `before_seq`, it is the newest page.
   * @param {string} conversationId
   * @param {{ after_seq?: number, before_seq?: number, limit?: number }} [query]
   * @returns {Promise<HistoryPage>}
   */
  async historyPage(conversationId, query) {
    return this.#call("GET", `${conversationPath(conversationId)}/messages`, query);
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
   * `as_user` owns the group, or else the first of `users`. The event has its `conversation_id`.
   * @param {string} name
   * @param {readonly UserId[]} [users]
   * @param {ChangeOptions & { conversation_id?: string }} [options]
   */
  async createGroup(name, users = [], { conversation_id, ...options } = {}) {
    return this.#change("POST", "/conversations", { name, user_ids: texts(users), conversation_id }, options);
  }

  /**
   * @param {string} conversationId
   * @returns {Promise<Conversation>}
   */
  async getConversation(conversationId) {
    return this.#call("GET", conversationPath(conversationId));
  }

  /**
   * @param {string} conversationId
   * @param {string} name
   * @param {ChangeOptions} [options]
   */
  async renameGroup(conversationId, name, options) {
    return this.#change("PATCH", conversationPath(conversationId), { name }, options);
  }

  /**
   * @param {string} conversationId
   * @param {ConversationChange} change
   * @param {ChangeOptions} [options]
   */
  async updateConversation(conversationId, change, options) {
    return this.#change("PATCH", `${conversationPath(conversationId)}/settings`, { change }, options);
  }

  /**
   * All members. Pages are fetched as you iterate.
   * @param {string} conversationId
   * @param {{ page_size?: number }} [options]
   * @returns {AsyncGenerator<Member, void>}
   */
  async *members(conversationId, { page_size = 500 } = {}) {
    for (let after; ;) {
      /** @type {{ members: Member[], has_more: boolean }} */
      const { members, has_more } = await this.#call("GET", membersPath(conversationId), { after, limit: page_size });
      yield* members;
      if (!has_more || !members.length) return;
      after = members[members.length - 1].user_id;
    }
  }

  /**
   * @param {string} conversationId
   * @param {readonly UserId[]} users
   * @param {ChangeOptions} [options]
   */
  async addMembers(conversationId, users, options) {
    return this.#change("POST", membersPath(conversationId), { user_ids: texts(users) }, options);
  }

  /**
   * @param {string} conversationId
   * @param {readonly UserId[]} users
   * @param {ChangeOptions} [options]
   */
  async removeMembers(conversationId, users, options) {
    return this.#change("POST", `${membersPath(conversationId)}/remove`, { user_ids: texts(users) }, options);
  }

  /**
   * @param {string} conversationId
   * @param {UserId} user
   * @param {ChangeOptions} [options]
   */
  async removeMember(conversationId, user, options) {
    return this.#change("DELETE", `${membersPath(conversationId)}/${userSegment(user)}`, {}, options);
  }

  /**
   * @param {string} conversationId
   * @param {UserId} user
   * @param {Role} role
   * @param {ChangeOptions} [options]
   */
  async setRole(conversationId, user, role, options) {
    return this.#change("PATCH", `${membersPath(conversationId)}/${userSegment(user)}`, { role }, options);
  }

  /**
   * @param {UserId} user
   * @returns {Promise<User>}
   */
  async getUser(user) {
    return this.#call("GET", userPath(user));
  }

  /**
   * The names and pictures of those of up to 100 users who are known, in any order.
   * @param {readonly UserId[]} users
   * @returns {Promise<Pick<User, "user_id" | "name" | "avatar_url" | "custom">[]>}
   */
  async getUsers(users) {
    const ids = texts(users).map((id) => id.replace(/[\\,]/g, "\\$&"));
    return ids.length ? (await this.#call("GET", "/users", { user_ids: ids.join() })).users : [];
  }

  /**
   * The user's devices that receive push notifications.
   * @param {UserId} user
   * @returns {Promise<import("./types.js").Device[]>}
   */
  async devices(user) {
    return (await this.#call("GET", `${userPath(user)}/devices`)).devices;
  }

  /**
   * The user's conversations, newest first. Pages are fetched as you iterate.
   * @param {UserId} user
   * @param {{ page_size?: number }} [options]
   * @returns {AsyncGenerator<import("./types.js").ConversationRow, void>}
   */
  async *conversations(user, { page_size = 100 } = {}) {
    for (let cursor; ;) {
      /** @type {{ conversations: import("./types.js").ConversationRow[], pagination: { next_cursor?: string } }} */
      const page = await this.#call("GET", `${userPath(user)}/conversations`, { cursor, limit: page_size });
      yield* page.conversations;
      cursor = page.pagination.next_cursor;
      if (!cursor) return;
    }
  }

  /**
   * Changes the fields that are given. The user need not have signed in before.
   * @param {UserId} user
   * @param {Partial<Omit<User, "user_id">>} change
   * @returns {Promise<User>}
   */
  async updateUser(user, change) {
    return this.#call("PATCH", userPath(user), {}, change);
  }

  /**
   * The user's sign-ins that are connected or receive push notifications.
   * @param {UserId} user
   * @returns {Promise<Session[]>}
   */
  async sessions(user) {
    return (await this.#call("GET", `${userPath(user)}/sessions`)).sessions;
  }

  /**
   * Ends one of the user's sessions, or else all. To keep the user out, also stop signing new tokens.
   * @param {UserId} user
   * @param {{ sign_in_id?: string }} [which]
   */
  async signOut(user, which = {}) {
    await this.#call("POST", `${userPath(user)}/sign-out`, {}, which);
  }

  /**
   * A page of the audit log, the newest entries first. `next_before_seq` is the `before_seq` of the next page.
   * @param {{ actor?: string, action?: string, user?: UserId, conversation_id?: string, before_seq?: number, limit?: number }} [filter]
   * @returns {Promise<import("./types.js").AuditPage>}
   */
  async auditLog({ user, ...filter } = {}) {
    return this.#call("GET", "/audit", { ...filter, user_id: user == null ? undefined : userText(user) });
  }

  /**
   * Starts to export all of the user's data in the background. It replaces the previous export.
   * @param {UserId} user
   * @returns {Promise<import("./types.js").UserExport>}
   */
  async exportUser(user) {
    return this.#call("POST", `${userPath(user)}/exports`);
  }

  /**
   * The progress of the user's latest export. Once it is `done`, it has URLs that last five minutes.
   * @param {UserId} user
   * @returns {Promise<import("./types.js").UserExport>}
   */
  async getExport(user) {
    return this.#call("GET", `${userPath(user)}/exports/latest`);
  }

  /**
   * Starts to erase the user in the background. This cannot be undone.
   * @param {UserId} user
   * @returns {Promise<import("./types.js").Erasure>}
   */
  async eraseUser(user) {
    return this.#call("POST", `${userPath(user)}/erasure`);
  }

  /**
   * The progress of the user's erasure, or its report.
   * @param {UserId} user
   * @returns {Promise<import("./types.js").Erasure>}
   */
  async getErasure(user) {
    return this.#call("GET", `${userPath(user)}/erasure`);
  }

  /**
   * Starts to merge the user into another in the background. This cannot be undone.
   * @param {UserId} user
   * @param {{ into: UserId }} options
   * @returns {Promise<import("./types.js").UserMerge>}
   */
  async mergeUser(user, { into }) {
    return this.#call("POST", `${userPath(user)}/merge`, {}, { into: userText(into) });
  }

  /**
   * The progress or the result of the user's merge into another.
   * @param {UserId} user
   * @returns {Promise<import("./types.js").UserMerge>}
   */
  async getMerge(user) {
    return this.#call("GET", `${userPath(user)}/merge`);
  }

  /**
   * Reports and held messages without their text, the oldest first. `user` is the reported user.
   * @param {{ state?: "open" | "resolved", user?: UserId, order?: "oldest" | "newest" }} [filter]
   * @returns {AsyncGenerator<ReportSummary, void>}
   */
  async *reports({ state, user, order } = {}) {
    const query = { state, user_id: user == null ? undefined : userText(user), order };
    let cursor;
    do {
      const page = await this.#call("GET", "/reports", { ...query, cursor });
      yield* page.reports;
      cursor = page.next_cursor;
    } while (cursor);
  }

  /**
   * A report with its evidence.
   * @param {string} reportId
   * @returns {Promise<ReportDetails>}
   */
  async getReport(reportId) {
    return this.#call("GET", `/reports/${segment(reportId)}`);
  }

  /**
   * Where to download a file of the reported or held message.
   * @param {string} reportId
   * @returns {Promise<{ url: string, expires_at_ms?: number }>}
   */
  async reportAttachmentLink(reportId, index = 0) {
    return this.#call("GET", `/reports/${segment(reportId)}/attachments/${segment(index)}`);
  }

  /**
   * Closes a report, or releases or discards a held message. The first resolution stands.
   * @param {string} reportId
   * @param {ReportOutcome} outcome
   * @param {{ note?: string }} [options]
   * @returns {Promise<ReportSummary>}
   */
  async resolveReport(reportId, outcome, options = {}) {
    return this.#call("POST", `/reports/${segment(reportId)}/resolution`, {}, { ...options, outcome });
  }

  /**
   * Begins to delete the user's messages: by default all, in every conversation.
   * @param {UserId} user
   * @param {{ conversation_id?: string, since_ms?: number, temp_id?: string }} [which]
   * @returns {Promise<Removal>}
   */
  async removeMessages(user, { temp_id = randomUUID(), ...which } = {}) {
    return this.#call("POST", `${userPath(user)}/removals`, {}, { ...which, temp_id });
  }

  /**
   * The user's newest removals, with their progress.
   * @param {UserId} user
   * @returns {Promise<Removal[]>}
   */
  async removals(user) {
    return (await this.#call("GET", `${userPath(user)}/removals`)).removals;
  }

  /**
   * The user's sanctions in force and the latest that have ended, newest first.
   * @param {UserId} user
   * @returns {Promise<ListedSanction[]>}
   */
  async sanctions(user) {
    return (await this.#call("GET", `${userPath(user)}/sanctions`)).sanctions;
  }

  /**
   * Calls with the same `temp_id` impose one sanction.
   * @param {UserId} user
   * @param {NewSanction} sanction
   * @returns {Promise<ListedSanction>}
   */
  async imposeSanction(user, { temp_id = randomUUID(), ...sanction }) {
    return this.#call("POST", `${userPath(user)}/sanctions`, {}, { ...sanction, temp_id });
  }

  /**
   * @param {UserId} user
   * @param {string} sanctionId
   * @returns {Promise<ListedSanction>}
   */
  async liftSanction(user, sanctionId) {
    return this.#call("DELETE", `${userPath(user)}/sanctions/${segment(sanctionId)}`);
  }

  /**
   * Stores a file. The result goes into the `attachments` of a message from the same sender.
   * @param {Uint8Array} data
   * @param {{ filename: string, content_type: string, as_user?: UserId }} file
   * @returns {Promise<Attachment>}
   */
  async upload(data, { filename, content_type, as_user }) {
    const file = { filename, content_type, size_bytes: data.byteLength };
    const { attachment_id, upload_url, headers, ticket } = await this.#call(
      "POST",
      "/attachments",
      acting(as_user),
      file,
    );
    await this.#transport.request(upload_url, { method: "PUT", headers, body: data });
    return this.#call("POST", `/attachments/${segment(attachment_id)}/complete`, acting(as_user), { filename, ticket });
  }

  /**
   * Where to download a file of the message with this `seq`.
   * @param {string} conversationId
   * @param {number} seq
   * @returns {Promise<{ url: string, expires_at_ms?: number }>}
   */
  async attachmentLink(conversationId, seq, index = 0) {
    return this.#call(
      "GET",
      `${conversationPath(conversationId)}/messages/${segment(seq)}/attachments/${segment(index)}`,
    );
  }

  /**
   * @param {string} method
   * @param {string} path
   * @param {object} body
   * @param {ChangeOptions} [options]
   * @returns {Promise<Event>}
   */
  async #change(method, path, body, { as_user, temp_id = randomUUID(), ...unknown } = {}) {
    // A misspelt option would act as the app, or send twice.
    for (const name of Object.keys(unknown)) throw new TypeError(`unknown option ${name}: expected as_user or temp_id`);
    try {
      const ack = await (method === "DELETE"
        ? this.#call(method, path, { ...acting(as_user), temp_id })
        : this.#call(method, path, acting(as_user), { ...body, temp_id }));
      return ack.message;
    } catch (error) {
      if (error instanceof TertuliaError) error.tempId = temp_id;
      throw error;
    }
  }

  /**
   * @param {string} method
   * @param {string} path
   * @param {Record<string, string | number | undefined>} [query]
   * @param {object} [body]
   */
  async #call(method, path, query = {}, body) {
    const url = new URL(this.#base + path);
    for (const [name, value] of Object.entries(query)) if (value != null) url.searchParams.set(name, String(value));
    const response = await this.#transport.request(url.href, {
      method,
      headers: this.#headers,
      body: JSON.stringify(body),
    });
    try {
      return JSON.parse(response);
    } catch (cause) {
      const detail = "the response is not JSON: is url the address of a router?";
      throw new TertuliaError(detail, { code: "unexpected_response", status: 200, cause });
    }
  }
}

function acting(/** @type {UserId | undefined} */ user) {
  return { as_user: user == null ? undefined : userText(user) };
}

function texts(/** @type {readonly UserId[]} */ users) {
  if (!Array.isArray(users)) throw new TypeError("expected an array of user ids");
  return users.map(userText);
}

function userPath(/** @type {UserId} */ user) {
  return `/users/${userSegment(user)}`;
}

function conversationPath(/** @type {string} */ conversationId) {
  return `/conversations/${segment(conversationId)}`;
}

function membersPath(/** @type {string} */ conversationId) {
  return `${conversationPath(conversationId)}/members`;
}
