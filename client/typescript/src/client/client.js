// What an app asks of the client. No DOM.

import { Answers } from "../answers/answers.js";
import { APP_ID, checkedUser, directConversationId, isDirectBetween, userKey, userText, newUlid } from "../model/ids.js";
import { excerpt, isMine, newestItem, timeline } from "../model/timeline.js";
import { attachmentsOf } from "../model/placeholders.js";
import { withSource } from "../model/receipts.js";
import { WITHOUT_BACK_END_FIELDS, keptByEdit } from "../model/revise.js";
import { timed } from "../model/disappear.js";
import { memoryStorage } from "../storage/storage.js";
import { ClientBase } from "./client-base.js";
import { Core } from "./core.js";
import { lookUp } from "./look-up.js";
import { patiently } from "./patience.js";
import { signedOut } from "./rest.js";
import { Schedule } from "./schedule.js";
import { Search } from "./search.js";
import { Signals } from "./signals.js";
import { editUnsent, withdraw } from "./unsent.js";
import { isWipeUnfinished, wipe } from "./wipe.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Content} Content */
/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {import("../protocol.js").Profile} Profile */
/** @typedef {import("../protocol.js").WithPayload} WithPayload */
/** @typedef {import("./options.js").ClientOptions} ClientOptions */
/** @typedef {import("./outbox.js").Outgoing} Outgoing */

/** Events that stay in memory of a conversation that nobody looks at. */
export const IDLE_EVENTS_MAX = 200;

const utcDayOf = (/** @type {number} */ ms) => Math.floor(ms / 86_400_000);
const dismissedKey = (/** @type {string} */ userId, /** @type {string} */ hint) => `tertulia.dismissed.${userKey(userId)}.${hint}`;

export class Client extends ClientBase {
  #core;
  /** Whether it is `Client.placeholder()`. */
  isPlaceholder = false;

  /** An empty client that never connects, for the time without a user. Its writes reject with `signed_out`. */
  static placeholder() {
    const WebSocket = /** @type {any} */ (Object);
    const core = new Core({ url: "ws://none", userId: APP_ID, token: () => null, platform: "", version: "", storage: memoryStorage(), cache: null, WebSocket });
    core.isWiped = core.rest.isClosed = core.names.isUnreachable = true;
    core.stoppedBy = "signed_out";
    core.send = core.keeper.add = core.connection.request = () => Promise.reject(signedOut());
    return Object.assign(new Client(core), { isPlaceholder: true });
  }

  /**
   * A client with what its storage has; not connected yet. Rejects with a `StorageError` where the outbox cannot be read.
   * @param {ClientOptions} options
   * @returns {Promise<Client>}
   */
  static async open(options) {
    const core = new Core(options);
    await core.load();
    core.push = await options.push?.attach(core, options);
    core.rooms = options.rooms?.attach(core);
    core.files = await options.files?.attach(core);
    if (await isWipeUnfinished(core)) {
      await wipe(core, { wipe: () => options.encryption?.replaceDevice?.() });
      return Client.open(options);
    }
    const client = new Client(core);
    core.encryption = options.encryption?.attach(client, {
      url: options.url,
      token: () => core.connection.token,
      installation: () => core.installation.id,
      changed: () => core.changed(),
      request: (type, data) => core.connection.request(type, data),
      texts: core.archive?.texts,
      unreadable: core.unreadable,
    });
    await core.plaintext.handOver(options.encryption);
    await core.encryption?.preload?.(core.conversations.all.flatMap(({ log }) => log.events));
    return client;
  }

  /**
   * Use `Client.open`.
   * @param {Core} core
   * @private
   */
  constructor(core) {
    super(core);
    this.#core = core;
    /** Who is online: `presence.of(userId)`. */
    this.presence = core.presence;
    /** @type {Pick<import("./screen.js").Screen, "show" | "peek">} for a list that reports its rows, with `previews: "onScreen"` */
    this.screen = core.screen;
    /** @type {Pick<import("./reading.js").Reading, "see" | "seeThread" | "markAll">} for screens, which report what they show */
    this.reading = core.reading;
    /** @type {Pick<import("./clock.js").Clock, "now" | "onDevice">} the server's time, to compare with that of an event */
    this.clock = core.clock;
    /** Whom this user has blocked: `blocks.has(userId)`. */
    this.blocks = core.blocks;
    /** Who is typing: `typing.in(conversation.id)`; and telling it: `typing.tell(conversation, isTyping)`. */
    this.typing = core.typing;
    /** Making and changing groups. */
    this.groups = core.groups;
    /** Reading threads. To reply in one, `send` with `thread`. */
    this.threads = core.threads;
    /** Messages that the server sends later. */
    this.schedule = new Schedule(core);
    /** Search on the server, and on the device. */
    this.search = new Search(core);
    /** What the cluster offers: `features.opensDirect`, `.createsGroups`, `.createsEncrypted`. */
    this.features = core.features;
    this.signals = new Signals(core);
    /** Messages that are still being written: `streams.in(conversation)`, `streams.write(conversation, chunks)`. */
    this.streams = core.streams;
    /** Agents' answers: `answers.stop`, `.retry` and `.decide`. */
    this.answers = new Answers(core);
    /** @type {import("../files/files.js").ClientFiles | undefined} the files of messages, with the option `files` */
    this.files = core.files;
    /** @type {Omit<import("../push/push.js").Push, "wipe"> | undefined} notifications, with the option `push` */
    this.push = core.push;
    /** @type {Pick<import("../rooms/client-rooms.js").ClientRooms, "watch" | "follow" | "unfollow" | "open" | "isVisitor"> | undefined} with the option `rooms` */
    this.rooms = core.rooms;
  }

  /**
   * Calls the REST API as this user, and renews the token if it is refused. Rejects with a `CommandError`.
   * @param {string} method
   * @param {string} path such as `/v1/devices`
   * @param {object} [body]
   * @param {{ signal?: import("./rest.js").Cancellation }} [options]
   */
  rest(method, path, body, { signal } = {}) {
    return this.#core.rest.request(method, path, body, signal);
  }

  /**
   * Reports a message, a user or a conversation to the app's moderators. Resolves with the report's id.
   * @param {import("../protocol.js").ReportTarget} target
   * @param {import("../protocol.js").ReportReason} reason
   * @param {{ comment?: string, temp_id?: string }} [options] calls with the same `temp_id` make one report
   * @returns {Promise<string>}
   */
  async report(target, reason, { comment, temp_id = newUlid(Date.now(), this.#core.random) } = {}) {
    const user_id = target.user_id == null ? undefined : checkedUser(target.user_id);
    return (await this.request("report:create", { ...target, user_id, reason, comment, temp_id })).report_id;
  }

  // --- what there is ---

  /** All conversations, the latest first. */
  list() {
    return this.#core.list();
  }

  /** `null` where it is not known. */
  conversation(/** @type {string} */ id) {
    return this.#core.find(id);
  }

  /**
   * The same, but asks the server for an unknown one. `null` if it was deleted or the user has no access. Rejects with `lost`
   * if the server cannot be asked.
   * @param {string} id
   * @returns {Promise<Conversation | null>}
   */
  lookUp(id) {
    return lookUp(this.#core, id);
  }

  /** The direct conversation with a user, which need not exist yet. */
  direct(/** @type {string | number} */ userId) {
    const peerId = checkedUser(userId);
    const conversation = this.#core.conversations.ensure(directConversationId(this.userId, peerId));
    conversation.setPeer(conversation.peerId ?? peerId);
    conversation.lastAtMs ||= Date.now();
    return conversation;
  }

  /** The direct conversation that the back end has opened with this user and key; `null` until it is known. */
  keyed(/** @type {string | number} */ userId, /** @type {string} */ key) {
    const peerId = checkedUser(userId);
    return this.#core.conversations.all.find((it) => it.peerId === peerId && isDirectBetween(it.id, this.userId, peerId, key)) ?? null;
  }

  /** What of a conversation is in the outbox, the oldest first. */
  outgoing(/** @type {Conversation} */ conversation) {
    return this.#core.outbox.of(conversation.id);
  }

  /** Whether the outbox takes no more: what is added then is refused (`OutboxFull`). */
  get isFull() {
    return this.#core.outbox.isFull;
  }

  /**
   * What a conversation looks like, with what waits in the outbox as if it had happened already.
   * @param {Conversation} conversation
   * @param {(ms: number) => number} [dayOf] a number that is the same for times of one day; of UTC if left out
   * @param {number | null} [unreadFromNo] the `message_no` after which the unread line goes; as `show` set it if left out
   */
  timeline(conversation, dayOf = utcDayOf, unreadFromNo = undefined) {
    const isUnreadable = (/** @type {Event} */ event) => this.#core.unreadable.by(event).length > 0;
    const options = { me: this.userId, formerIds: this.user.former_ids, dayOf, unreadFromNo, isUnreadable };
    return this.#revealed(conversation, timeline(conversation, this.outgoing(conversation), options));
  }

  /**
   * The same for events that the app has fetched: a thread, pinned messages, the context of a search hit.
   * @param {Conversation} conversation
   * @param {Event[]} events the oldest first
   * @param {{ thread?: string, dayOf?: (ms: number) => number }} [options] with `thread`, unsent replies in it are included
   */
  excerpt(conversation, events, { thread, dayOf = utcDayOf } = {}) {
    const reader = { me: this.userId, readNo: conversation.readNo, readSeq: conversation.readSeq, nowMs: this.clock.now() };
    const left = events.filter(({ seq }) => seq > conversation.goneSeq).map((event) => timed(event, reader));
    const options = { me: this.userId, formerIds: this.user.former_ids, dayOf, thread };
    const items = excerpt(left, conversation, this.outgoing(conversation), options);
    return this.#revealed(conversation, items);
  }

  /** The newest message or line, sent or not, as an item of the timeline. */
  preview(/** @type {Conversation} */ conversation) {
    this.#core.screen.readPreview(conversation);
    const item = newestItem(conversation, this.outgoing(conversation), this.userId, this.user.former_ids);
    return this.#revealed(conversation, [item])[0];
  }

  /**
   * @template {import("../model/timeline.js").TimelineItem | null} Item
   * @param {Conversation} conversation
   * @param {Item[]} items
   */
  #revealed(conversation, items) {
    this.#core.encryption?.reveal(conversation, items);
    for (const item of items) this.#core.unreadable.annotate(conversation, item);
    return items;
  }

  /** The server's sum until all rows are here; from then on it is kept here. */
  get unreadTotal() {
    return this.#core.inbox.isComplete ? this.#core.conversations.unread : this.#core.inbox.unreadTotal;
  }

  /**
   * The sum of `unreadVisible`, or of `unreadMentions` where `notify` is `mentions`. It leaves out conversations that are
   * muted, hidden or set to `nothing`.
   */
  get badge() {
    return this.#core.conversations.badgeAt(this.clock.now());
  }

  /** The name of a user; `undefined` while it is not known: `change` tells when it is. */
  nameOf(/** @type {string | number} */ userId) {
    const id = userText(userId);
    return id === this.userId && this.#core.user.name ? this.#core.user.name : this.#core.names.of(id)?.name;
  }

  /** Whether a user's name is unknown and on its way. False once the server has answered, and while it is unreachable. */
  isNameLoading(/** @type {string | number} */ userId) {
    return this.#core.names.isLoading(userText(userId));
  }

  /** A user's name and avatar, also offline. It is the same object until they change. */
  profileOf(/** @type {string | number} */ userId) {
    return this.#core.names.of(userText(userId));
  }

  /** Whether an event is the user's own, also one of an account that was merged into theirs. */
  isMine(/** @type {Pick<import("../protocol.js").Event, "sender_id">} */ event) {
    return isMine(event, this.userId, this.user.former_ids);
  }

  /** A user's name and picture from the app, shown while the server gives none, as for a stranger. */
  met(/** @type {Profile} */ profile) {
    this.#core.names.suggest({ ...profile, user_id: userText(profile.user_id) });
  }

  // --- looking ---

  /** The conversation on screen; `null` for none. What is missing of it is fetched, and kept current. */
  show(/** @type {Conversation | null} */ conversation) {
    if (this.#core.shown && this.#core.shown !== conversation) {
      this.typing.tell(this.#core.shown, false);
      this.#core.shown.unreadFromNo = null;
      if (this.#core.shown.viewers === 0) this.#core.shown.log.trim(IDLE_EVENTS_MAX);
    }
    this.#core.shown = conversation;
    if (conversation) {
      conversation.unreadFromNo = conversation.unread > 0 ? conversation.readNo : null;
      this.#core.intake.look(conversation);
      void this.#core.members.loadMarks(conversation);
      this.streams.load(conversation);
      this.#core.watchPresence();
      if (conversation.peerId && !this.#core.screen.isActive) this.presence.refresh(conversation.peerId);
    }
    this.#core.changed();
  }

  get shown() {
    return this.#core.shown;
  }

  /** Fetches all settings of a conversation that is not shown, and keeps them current. */
  watchSettings(/** @type {Conversation} */ conversation) {
    this.#core.settings.want(conversation);
  }

  /** Fetches `conversation.members` of a group that is not shown. */
  loadMembers(/** @type {Conversation} */ conversation) {
    return this.#core.members.load(conversation);
  }

  /**
   * Marks the shown conversation as read: up to and including `message`, or all of it that is held. The mark stops before
   * messages that this device cannot read, and before those with a timer that it does not hold. A screen calls `reading.see`.
   */
  markRead(/** @type {Event | undefined} */ message = undefined) {
    const conversation = this.#core.shown;
    // An app may pass this function as a listener, which is called with something else.
    const isReal = message?.conversation_id === conversation?.id && !conversation?.notified.some((it) => it.id === message?.id);
    const last = isReal ? message : conversation?.log.last;
    // What is known to be there and is not held yet is unread all the same, and this cannot change it.
    if (conversation && last) this.#core.reading.seeHeld(conversation, last);
  }

  /**
   * Fetches the page before the oldest event held, where there is one.
   * @param {Conversation} conversation
   * @param {{ limit?: number }} [options] 1 to 200 events; 50 if left out
   */
  async loadOlder(conversation, { limit } = {}) {
    await this.#core.history.loadOlder(conversation, limit);
  }

  /**
   * Loads older pages until an event is held, such as a search hit or a quoted message. Resolves with it, or with `null`
   * if it cannot be had or is more than 2,000 events back.
   * @param {Conversation} conversation
   * @param {{ seq: number } | { id: string }} wanted
   */
  loadUntil(conversation, wanted) {
    return this.#core.history.loadUntil(conversation, wanted);
  }

  /** Up to 25 events on each side of one, for `excerpt`: from the server, or else from SQLite. */
  around(/** @type {Conversation} */ conversation, /** @type {number} */ seq) {
    return this.#core.history.around(conversation, seq);
  }

  /** Stores on this device, until the user signs out, that they have dismissed a hint. */
  async dismiss(/** @type {string} */ hint) {
    await this.#core.store.set(dismissedKey(this.userId, hint), "1");
  }

  async isDismissed(/** @type {string} */ hint) {
    return (await this.#core.store.get(dismissedKey(this.userId, hint)).catch(() => null)) === "1";
  }

  // --- writing: each resolves once the storage has it, whether there is a network or not ---

  /**
   * Whether the conversation is encrypted and this client cannot encrypt. Then a message without `ciphertext` is refused with
   * `encrypted`, and the draft stays on this device.
   */
  needsEncryption(/** @type {Conversation} */ conversation) {
    return this.#core.plaintext.needsEncryption(conversation);
  }

  /**
   * For a client without `encryption`: refuses plain messages here from now on. The next client that opens this storage
   * with `encryption` encrypts here.
   */
  encryptLater(/** @type {Conversation} */ conversation) {
    return this.#core.plaintext.encryptLater(conversation);
  }

  /** Whether the server must not see what is written here, as far as this device knows. */
  isEncrypted(/** @type {Conversation} */ conversation) {
    return this.#core.plaintext.isEncrypted(conversation.id);
  }

  /**
   * @param {Conversation} conversation
   * @param {string | import("../protocol.js").NewMessage} content a text, or all fields of a message
   * @param {{ tempId?: string, ifLastMessageNo?: number }} [options] `tempId` where it must be known before: see `newTempId`.
   *   With `ifLastMessageNo` it fails with `conflict` if somebody has written since that message
   */
  send(conversation, content, options = {}) {
    return this.#core.send(conversation, contentOf(content), options);
  }

  /**
   * Replaces the text and the mentions of one's own message. Its other content, such as `reply_to`, `attachments`,
   * `payload` and `custom`, stays where it is not given. `app_data` always stays.
   * @param {Conversation} conversation
   * @param {Event} message
   * @param {string | (Content & WithPayload)} content
   */
  edit(conversation, message, content) {
    const waiting = this.outgoing(conversation).findLast((it) => it.type === "dm:edit" && it.state !== "failed" && it.data.message_id === message.id);
    const kept = { ...keptByEdit(waiting?.data ?? message), ...(waiting?.data.payload && { payload: waiting.data.payload }) };
    const given = contentOf(content);
    // A plain message has its earlier payload there.
    if ("payload" in given && message.ciphertext === undefined) delete kept.custom;
    return this.#core.about(conversation, message, "dm:edit", { ...kept, ...given, ...WITHOUT_BACK_END_FIELDS });
  }

  /**
   * Sends a message of another conversation here, with its files, which are not uploaded again. `app_data` and `locked` are not copied.
   * @param {Conversation} conversation
   * @param {Event} message
   * @param {string | Content} [content] in place of its text: needed if it is encrypted, and the client cannot decrypt
   * @param {{ tempId?: string }} [options] as for `send`
   */
  async forward(conversation, message, content, options) {
    if (message.ciphertext !== undefined && content === undefined) {
      content = await this.#core.encryption?.forwarded?.(conversation, message);
      if (!content) throw new TypeError("forwarding an encrypted message requires new content");
    }
    const { custom, link, sender_id, created_at_ms, forwarded_from = { sender_id, created_at_ms } } = message;
    const text = contentOf(content ?? { content: message.content });
    // The `custom` of a plain message is its payload too.
    const copy = custom && message.ciphertext === undefined && !("custom" in text) && this.isEncrypted(conversation) ? { payload: custom } : {};
    const fields = { attachments: attachmentsOf(message), custom, ...copy, link, forwarded_from, ...text, ...WITHOUT_BACK_END_FIELDS };
    return this.send(conversation, { ...fields, attachments: withSource(fields.attachments, message) }, options);
  }

  /**
   * Takes a message back, for everybody and for good.
   * @param {Conversation} conversation
   * @param {Event} message
   */
  erase(conversation, message) {
    return this.#core.about(conversation, message, "dm:delete", {});
  }

  /**
   * @param {Conversation} conversation
   * @param {Event} message
   * @param {string} emoji
   * @param {"add" | "remove"} [change]
   */
  react(conversation, message, emoji, change = "add") {
    return this.#core.about(conversation, message, "dm:react", { emoji, change });
  }

  /**
   * Changes what all members share. It shows in `conversation.settings` once the server has taken it.
   * @param {Conversation} conversation
   * @param {import("../protocol.js").ConversationChange} change
   */
  update(conversation, change) {
    return this.#core.add(conversation, "conversation:update", { conversation_id: conversation.id, change });
  }

  /**
   * Changes how this user keeps it. It shows in `conversation.kept` at once, and reaches the user's other devices.
   * If the server refuses `notify`, the client takes it back and emits `notifyRefused`.
   * @param {Conversation} conversation
   * @param {import("../protocol.js").KeptChange} change
   */
  async keep(conversation, change) {
    this.#core.encryption?.writing(conversation, "conversation:keep", change);
    return this.#core.keeper.add(conversation, { change });
  }

  /**
   * Stores what only this device has of a draft, in `conversation.draftDetails`. Without `details` it is removed.
   * @param {Conversation} conversation
   * @param {string} thread the id of its first message, or "" for the conversation itself
   * @param {import("../model/fields.js").DraftDetails} [details]
   */
  async keepDraftDetails(conversation, thread, details) {
    this.#core.encryption?.writing(conversation, "conversation:keep", { draft: details?.text });
    return this.#core.keeper.setDetails(conversation, thread, details);
  }

  /**
   * Offers a fetched message for `conversation.copies`, which keep it while it is pinned or quoted. Without `copy`, removes it.
   * @param {Conversation} conversation
   * @param {string} messageId
   * @param {import("../model/copies.js").Copy} [copy]
   */
  keepCopy(conversation, messageId, copy) {
    if (conversation.isOnlyWatched || conversation.isDeleted) return;
    conversation.copies = [...conversation.copies.filter((it) => it.event.id !== messageId), ...(copy ? [copy] : [])];
    this.#core.touched(conversation);
  }

  /** Removes the history so far from all of this user's devices, for good. The other members keep it. */
  async clear(/** @type {Conversation} */ conversation) {
    if (conversation.exists) await this.keep(conversation, { cleared_seq: Math.max(conversation.goneSeq, conversation.log.knownSeq) });
  }

  /** What has failed is tried again, as something new. */
  async retry(/** @type {Outgoing} */ item) {
    const conversation = this.#core.conversations.ensure(item.conversationId);
    const again = this.#core.queue(conversation, item.type, () => this.#core.outbox.retry(item));
    this.#core.begin(conversation);
    await this.#core.outbox.kept(again);
    return again;
  }

  /** Forgets what has failed, or cancels an upload. A group that was not made, or not joined, takes with it what was to be said there. */
  discard(/** @type {Outgoing} */ item) {
    this.#core.outbox.remove(item.data.temp_id);
    if (item.delayedUntilMs) this.#core.sender.release(item.conversationId);
    const conversation = this.conversation(item.conversationId);
    if (item.type === "conversation:create" || (item.type === "conversation:join" && !conversation?.exists)) {
      if (conversation) this.#core.keeper.forget(conversation);
      for (const { data } of this.#core.outbox.of(item.conversationId)) this.#core.outbox.remove(data.temp_id);
      this.#core.conversations.forget(item.conversationId);
      if (this.#core.shown?.id === item.conversationId) this.show(null);
    }
    this.#core.changed();
  }

  /**
   * Replaces the text and the mentions of a message in the outbox, which keeps its place. One that has failed is tried again.
   * @param {Outgoing} item
   * @param {string | (Content & WithPayload)} content
   */
  async editUnsent(item, content) {
    return editUnsent(this.#core, item, contentOf(content));
  }

  /** Takes a message out of the outbox. Unlike `discard`, it also deletes the message if the server turns out to have it. */
  withdraw(/** @type {Outgoing} */ item) {
    return withdraw(this.#core, item);
  }

  /** A new `temp_id`: for what is encrypted with it before it is sent. */
  newTempId() {
    return newUlid(Date.now(), this.#core.random);
  }

  // --- what needs a connection: each rejects with the command's error ---

  /**
   * Rejects with `encrypted` if the server must not see the conversation's content. It fetches the settings if necessary.
   * For what the app sends by itself, such as an upload.
   */
  checkPlaintext(/** @type {Conversation} */ conversation) {
    return patiently(() => this.#core.plaintext.check(conversation));
  }

  /** @param {Omit<Profile, "user_id">} change */
  async setProfile(change) {
    this.#core.learnUser(await patiently(() => this.#core.connection.request("profile:set", change)));
    this.#core.changed();
  }

  /**
   * @param {string | number} userId
   * @param {boolean} blocked
   */
  async setBlocked(userId, blocked) {
    const id = checkedUser(userId);
    await this.blocks.set(id, blocked);
    this.presence.refresh(id);
  }

  /**
   * A page of those who have reacted to a message.
   * @param {Conversation} conversation
   * @param {Event} message
   * @param {{ emoji?: string, after?: string, limit?: number }} [options] `after` is the last user of the page before
   * @returns {Promise<{ users: { user_id: string, emojis: string[] }[], has_more: boolean }>}
   */
  reactors(conversation, message, options) {
    return this.request("reaction:list", { ...options, conversation_id: conversation.id, message_id: message.id });
  }

  /**
   * Removes another user's reaction. Only for admins, and it needs a connection.
   * @param {Conversation} conversation
   * @param {Event} message
   * @param {string} emoji
   * @param {string} userId as `reactors` gives it
   */
  async removeReaction(conversation, message, emoji, userId) {
    const about = { conversation_id: conversation.id, message_id: message.id, temp_id: this.newTempId() };
    await this.request("dm:react", { ...about, emoji, change: "remove", user_id: userId });
  }

  /**
   * A page of a group's bans, for its admins. Only the back end can lift one that is `locked`.
   * @param {Conversation} conversation
   * @param {{ after?: string, limit?: number }} [options] `after` is the last user of the page before
   * @returns {Promise<{ bans: { user_id: string, created_by: string, created_at_ms: number, locked?: boolean }[], has_more: boolean }>}
   */
  bans(conversation, options) {
    return this.request("conversation:bans", { ...options, conversation_id: conversation.id });
  }
}

/**
 * Absent fields are absent.
 * @template {object} Fields
 * @param {string | Fields} content
 */
function contentOf(content) {
  return typeof content === "string" ? { content } : { ...content };
}
