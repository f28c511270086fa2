// The client's parts, and how they work together: what a welcome, a push, a row and a change in the outbox mean to each.
// What an app asks of them is in `client.js`.

import { endpointOf, fillRandom, pageStorage } from "../environment.js";
import { failure } from "../errors.js";
import { Emitter } from "../events.js";
import { updateCopies } from "../model/copies.js";
import { checkedUser, isDirectId, userKey } from "../model/ids.js";
import { withCheckedLink } from "../model/link.js";
import { isVote } from "../model/revise.js";
import { applyBlock, dropOutdatedPreview } from "../model/summary.js";
import { newestItem } from "../model/timeline.js";
import { Cache } from "../storage/cache.js";
import { memoryStorage, storageOf, webStorage } from "../storage/storage.js";
import { Store } from "../storage/store.js";
import { Background } from "./background.js";
import { Blocks } from "./blocks.js";
import { Clock } from "./clock.js";
import { Connection } from "./connection.js";
import { Conversations } from "./conversations.js";
import { applyDeletion } from "./deletion.js";
import { Disappearing } from "./disappearing.js";
import { Features } from "./features.js";
import { ADDITIONS, Groups } from "./groups.js";
import { History } from "./history.js";
import { Inbox } from "./inbox.js";
import { Installation } from "./installation.js";
import { Intake } from "./intake.js";
import { Keeper } from "./keeper.js";
import { checkLateVote } from "./late-votes.js";
import { Marker } from "./marker.js";
import { Members } from "./members.js";
import { Names } from "./names.js";
import { webSocketOf } from "./options.js";
import { OUTBOX_MAX, Outbox } from "./outbox.js";
import { PlaintextGuard } from "./plaintext.js";
import { Presence } from "./presence.js";
import { Previews } from "./previews.js";
import { applyPush, arrived, took } from "./pushes.js";
import { Reading } from "./reading.js";
import { Rest } from "./rest.js";
import { Screen } from "./screen.js";
import { Sender, asFinal } from "./sender.js";
import { SettingsLoader } from "./settings.js";
import { Streams } from "./streams.js";
import { Threads } from "./threads.js";
import { UnreadableReports } from "./unreadable.js";
import { Typing } from "./typing.js";
import { settleReplacement } from "./unsent.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {import("../protocol.js").Profile} Profile */
/** @typedef {import("./options.js").ClientEvents} ClientEvents */
/** @typedef {import("./options.js").ClientOptions} ClientOptions */

export class Core {
  emitter = /** @type {Emitter<ClientEvents>} */ (new Emitter());
  /** @type {Profile} */
  user;
  /** @type {Inbox} */
  inbox;
  /** @type {Intake} */
  intake;
  /** @type {Keeper} */
  keeper;
  /** @type {Cache | import("../sqlite/cache.js").SqliteCache | null} */
  cache = null;
  /** @type {import("../sqlite/archive.js").Archive | undefined} stored events that are not in memory */
  archive;
  /** @type {Conversation | null} on screen */
  shown = null;
  /** Grows with every change. */
  version = 0;
  /** @type {string | null} */
  stoppedBy = null;
  /** @type {import("./options.js").EncryptionHook | undefined} */
  encryption;
  /** @type {import("../files/files.js").Files | undefined} */
  files;
  /** @type {import("../push/push.js").Push | undefined} */
  push;
  /** @type {import("../rooms/client-rooms.js").ClientRooms | undefined} */
  rooms;
  /** @type {Streams} */
  streams = new Streams(this);
  /** @type {Background} */
  background = new Background(this);
  /** @type {Reading} */
  reading = new Reading(this);
  /** @type {Previews} */
  previews;
  /** @type {Screen} */
  screen;
  isWiped = false;
  #changeQueued = false;
  #wasReset = false;

  /** @param {ClientOptions} options */
  constructor(options) {
    const me = checkedUser(options.userId);
    const key = userKey(me);
    const WebSocket = webSocketOf(options);
    this.user = { user_id: me };
    this.screen = new Screen(this, options.previews === "onScreen");
    this.random = options.random ?? fillRandom;
    const failed = (/** @type {import("../errors.js").StorageError} */ error) => this.#storageFailed(error);
    const ofPage = options.storage ? undefined : pageStorage();
    const store = new Store(ofPage ? webStorage(ofPage) : storageOf(options.storage ?? memoryStorage()), failed);
    // A page's tabs share its storage, and must not share a cache.
    const cache = options.cache ?? (ofPage && memoryStorage());
    const cacheStore = cache ? new Store(storageOf(cache), failed) : store;
    this.stores = [store, cacheStore];
    this.cacheStore = options.cache === null ? null : cacheStore;
    this.features = new Features(key, this.cacheStore);
    this.clock = new Clock(key, this.cacheStore, () => this.connection.replace());
    /** @type {Installation} */
    this.installation = new Installation(key, this);
    /** @type {Connection} */
    const connection = new Connection({
      url: endpointOf(options.url),
      WebSocket,
      fetch: options.fetch,
      token: async (refused) => options.token(refused),
      installation: this.installation,
      hello: (token) => {
        const { platform, version } = options;
        return { token, client: { platform, version }, rev: this.inbox.rev };
      },
      welcome: (welcome) => this.#welcome(welcome),
      push: (type, data) => applyPush(this, type, data),
      state: (state) => {
        if (state !== "online") this.clock.setSynced(false);
        if (state !== "online") this.sender.release();
        if (state !== "online") this.presence.begin();
        if (state !== "online") this.previews.disconnected();
        if (state !== "connecting") this.names.isUnreachable = state === "offline";
        this.emitter.emit("connection", state);
        this.changed();
      },
      stopped: (code, ban) => {
        this.stoppedBy = code;
        this.emitter.emit("stopped", code, ban);
        this.changed();
      },
    });
    const changed = () => this.changed();
    /** Whom this user has blocked: `blocks.has(userId)`. */
    this.blocks = new Blocks({
      connection,
      store,
      userKey: key,
      changed: (change) => {
        this.rooms?.blocksChanged();
        for (const it of conversations.all) {
          if (!it.isGroup || !it.summary || it.unread === 0) continue;
          applyBlock(it, me, change);
          this.cache?.touch(it.id);
        }
        this.previews.recount();
        changed();
      },
    });
    const conversations = new Conversations(me, this.features, this.blocks);
    const outbox = new Outbox(key, store, this.random);
    this.connection = connection;
    this.conversations = conversations;
    this.outbox = outbox;
    this.store = store;
    /** @type {PlaintextGuard} */
    this.plaintext = new PlaintextGuard(this);
    /** @type {Rest} */
    this.rest = new Rest(options, this);
    if (options.cache !== null) {
      const sqlite = cacheStore.extension?.cache(this, key);
      this.cache = sqlite ?? new Cache(key, { store: cacheStore, all: () => conversations.all });
      this.archive = sqlite?.archive;
    }
    const touched = (/** @type {Conversation} */ conversation) => this.touched(conversation);
    const updated = (/** @type {Conversation} */ conversation) => {
      touched(conversation);
      changed();
    };
    this.disappearing = new Disappearing({
      me,
      clock: this.clock,
      all: () => conversations.all,
      updated: (conversation) => {
        this.encryption?.touched(conversation);
        this.cache?.touch(conversation.id);
        changed();
      },
    });
    this.previews = new Previews(this);
    this.inbox = new Inbox({
      connection,
      row: (row, blocks) => this.intake.row(row, blocks),
      blocks: this.blocks,
      wantsPreviews: () => !this.screen.isActive,
      first: () => this.previews.loadNewest(),
      reset: () => this.#reset(),
      page: (rev) => {
        this.cache?.synced(rev);
        this.screen.update();
        this.changed();
      },
      done: () => this.#synced(),
    });
    /** @type {UnreadableReports} */
    const unreadable = new UnreadableReports(this, key);
    this.unreadable = unreadable;
    this.emitter.on("change", () => unreadable.changed());
    this.keeper = new Keeper(key, {
      ...{ connection, conversations, inbox: this.inbox, plaintext: this.plaintext, unreadable, store, updated },
      notifyRefused: (error, conversation) => this.emitter.emit("notifyRefused", error, conversation),
    });
    this.settings = new SettingsLoader({ connection, conversations, updated, awaitsPreview: (it) => this.previews.isPending(it) });
    this.threads = new Threads({ connection, keeper: this.keeper, archive: this.archive });
    this.names = new Names(key, {
      ...{ me, connection, conversations, store, changed, screen: this.screen },
      inRooms: (id) => this.rooms?.profileOf(id),
    });
    this.marker = new Marker({
      connection,
      sendableSeq: (conversation, seq) => unreadable.sendableSeq(conversation, seq),
      told: (id, marks) => {
        const conversation = conversations.get(id);
        if (!conversation) return;
        conversation.told = marks;
        touched(conversation);
        if (this.background.isActive) changed();
      },
    });
    this.members = new Members({ me, connection, changed });
    /** Who is online: `presence.of(userId)`. */
    this.presence = new Presence({ connection, changed, read: (id) => this.screen.readPresence(id) });
    /** Who is typing: `typing.in(conversation.id)`; and telling it: `typing.tell(conversation, isTyping)`. */
    this.typing = new Typing({ connection, changed, blocks: this.blocks });
    this.sender = new Sender({
      connection,
      outbox,
      reload: () => this.#reloadOutbox(),
      prepare: async (item) => {
        if (item.replaces && !(await settleReplacement(this, item))) return item.data;
        await checkLateVote(connection, item);
        // It would begin a conversation again that was deleted meanwhile.
        const mayReopen = item.afterSeq && isDirectId(item.conversationId);
        // The conversation may require encryption by now.
        const isPlain = this.encryption && item.data.content && !item.data.encrypts;
        if (mayReopen || isPlain) await this.inbox.caughtUp();
        if (isPlain) await this.settings.current(conversations.ensure(item.conversationId));
        const data = (item.uploads && (await this.files?.uploader.upload(item))) || item.data;
        return this.encryption?.sending(item, data).catch((error) => Promise.reject(asFinal(item, error))) ?? data;
      },
      check: (item, data) => this.plaintext.checkSend(conversations.ensure(item.conversationId), item.type, data),
      newestSeq: (id) => conversations.get(id)?.log.knownSeq,
      readSeq: (id) => unreadable.sendableSeq(conversations.ensure(id)),
      mayBeSlow: (id) => {
        const it = conversations.get(id);
        return !isDirectId(id) && (!it?.exists || it.hasStaleSettings || it.slowModeS > 0 || it.follows);
      },
      acked: (event, item) => {
        this.#noteLeftOut(item, event);
        this.intake.take(event);
        this.emitter.emit("acked", item, event);
      },
      failed: (item) => this.emitter.emit("failed", item),
      changed,
    });
    this.history = new History({
      archive: this.archive,
      connection,
      absorb: (conversation, events) => this.intake.absorb(conversation, events),
      arrived: (conversation, events) => arrived(this, conversation, events),
      changed,
      isShown: (conversation) => conversation === this.shown,
      isListed: (conversation) => this.screen.hasPreview(conversation) && !this.previews.isPending(conversation),
      isCounted: (conversation) => !this.previews.isPending(conversation),
    });
    this.intake = new Intake({
      me,
      clock: this.clock,
      conversations,
      outbox,
      history: this.history,
      inbox: this.inbox,
      marker: this.marker,
      members: this.members,
      names: this.names,
      presence: this.presence,
      typing: this.typing,
      sender: this.sender,
      settings: this.settings,
      streams: this.streams,
      deleted: (id, deletion) => applyDeletion(this, id, deletion),
      took: (event) => took(this, event),
      committed: (item, event) => this.#noteLeftOut(item, event),
      unfollowed: (conversation) => this.dropRow(conversation),
      shown: () => this.shown,
      touched,
    });
    /** Making and changing groups. */
    this.groups = new Groups({
      connection: this.connection,
      outbox,
      random: this.random,
      ensure: (id) => conversations.ensure(id),
      add: (conversation, type, data) => this.add(conversation, type, data),
    });
  }

  get userId() {
    return this.user.user_id;
  }

  /** What an earlier life left. */
  async load() {
    for (const store of new Set(this.stores)) await store.extension?.prepare(userKey(this.userId));
    await this.installation.load();
    await this.outbox.load();
    await this.names.load();
    await this.blocks.restore();
    await this.features.load();
    await this.clock.load();
    await this.unreadable.load();
    await this.plaintext.load();
    const { rev, snapshots } = (await this.cache?.load()) ?? { rev: 0, snapshots: [] };
    for (const snapshot of snapshots) {
      const conversation = this.conversations.ensure(snapshot.id);
      conversation.restore(snapshot);
      this.marker.restored(conversation);
      this.disappearing.consider(conversation);
    }
    this.inbox.restore(rev);
    for (const item of this.outbox.items) this.conversations.restore(item);
    await this.keeper.load();
    for (const it of this.conversations.all) if (it.keeping?.change.cleared_seq) this.touched(it);
    this.user = this.names.of(this.userId) ?? this.user;
  }

  async #reloadOutbox() {
    // Where the storage fails, what is in memory is sent all the same.
    if (!(await this.outbox.load().catch(() => false))) return;
    const isNew = (/** @type {string} */ id) => !this.conversations.get(id)?.exists;
    for (const item of this.outbox.items) if (isNew(item.conversationId)) this.conversations.restore(item);
    this.flushOutbox();
    this.changed();
  }

  /** Sends what waits, also what another window has left. */
  flushOutbox() {
    this.sender.flushAll();
  }

  /** A conversation as apps see it. A room without a row is there only while it is watched, or has something unsent. */
  find(/** @type {string} */ id) {
    const conversation = this.conversations.get(id);
    return conversation?.isOnlyWatched && !conversation.room && this.outbox.of(id).length === 0 ? null : conversation;
  }

  /** Removes a room from the list and from the storage. Its empty object stays, so that a late push or ack does not list it again. */
  dropRow(/** @type {Conversation} */ conversation) {
    if (conversation.isOnlyWatched) return;
    const wasStored = conversation.exists;
    this.keeper.keepOnlyDrafts(conversation);
    conversation.setOnlyWatched(true);
    if (wasStored) this.cache?.touch(conversation.id);
    conversation.room?.mirror();
  }

  /** Its events or marks have changed. */
  touched(/** @type {Conversation} */ conversation) {
    if (conversation.isOnlyWatched) return;
    this.keeper.review(conversation);
    const isEmptied = conversation.dropCleared();
    dropOutdatedPreview(conversation);
    updateCopies(conversation, this.userId);
    if (isEmptied && conversation === this.shown) this.intake.look(conversation);
    else if (isEmptied) this.history.preview([conversation]);
    this.encryption?.touched(conversation);
    this.disappearing.consider(conversation);
    this.cache?.touch(conversation.id);
  }

  async keep() {
    this.disappearing.rest();
    this.streams.clear();
    await Promise.all([this.cache?.rest(), this.names.keep(), this.clock.keep(), this.files?.settled()]);
    await Promise.all(this.stores.map((store) => store.settled()));
  }

  #storageFailed(/** @type {import("../errors.js").StorageError} */ error) {
    // What can be asked for again makes room for what cannot.
    this.cache?.shrink();
    this.emitter.emit("storage", error);
  }

  changed() {
    this.version++;
    if (this.#changeQueued) return;
    this.#changeQueued = true;
    queueMicrotask(() => {
      this.#changeQueued = false;
      this.emitter.emit("change");
    });
  }

  /** All conversations, the latest first. */
  list() {
    /** @type {[number, Conversation][]} */
    const timed = this.conversations.all.filter((it) => !it.isOnlyWatched).map((conversation) => [this.#activityMs(conversation), conversation]);
    timed.sort(([a, one], [b, other]) => b - a || (one.id < other.id ? -1 : 1));
    return timed.map(([, conversation]) => conversation);
  }

  #activityMs(/** @type {Conversation} */ conversation) {
    const newest = newestItem(conversation, this.outbox.of(conversation.id), this.userId);
    const { isGroup, summary } = conversation;
    // A newcomer's preview may be much older than the joining.
    const mayHaveJoined = isGroup && summary?.message && summary.message.seq < summary.readSeq;
    if (mayHaveJoined) return Math.max(newest?.atMs ?? 0, conversation.lastAtMs);
    // The newest that is held is not the newest there is.
    if (conversation.log.hasGap) return Math.max(newest?.atMs ?? 0, conversation.placeAtMs);
    return newest?.atMs ?? (summary ? conversation.lastAtMs : conversation.placeAtMs);
  }

  /**
   * @param {Conversation} conversation
   * @param {import("../protocol.js").NewMessage} message
   * @param {{ tempId?: string, ifLastMessageNo?: number }} options
   */
  async send(conversation, message, { tempId, ifLastMessageNo }) {
    // A direct conversation comes into being with its first message.
    const target = conversation.to ? { to: conversation.to } : { conversation_id: conversation.id };
    const condition = ifLastMessageNo !== undefined && { if_last_message_no: ifLastMessageNo };
    const checked = withCheckedLink(message);
    const { files = [], ...content } = checked;
    // An encryption describes the files that it has uploaded in the same field.
    const isSealed = files.some((it) => "attachment_key" in it);
    const [fields, fresh] = isSealed ? [checked, []] : [content, [...files]];
    const add = (/** @type {import("../files/types.js").Upload[] | undefined} */ uploads = undefined, /** @type {object} */ sent = fields) =>
      this.add(conversation, "dm:send", { ...target, ...sent, ...condition }, tempId, undefined, uploads);
    if (this.files) return this.files.outgoing.queue(conversation.id, fields, fresh, add);
    if (fresh.length > 0 || typeof content.link?.picture === "object") throw new TypeError("files need the option `files`");
    return add();
  }

  /**
   * @param {Conversation} conversation
   * @param {Event} message
   * @param {string} type
   * @param {object} data
   */
  about(conversation, message, type, data) {
    data = { conversation_id: conversation.id, message_id: message.id, ...data };
    return this.add(conversation, type, data, undefined, message);
  }

  /**
   * @param {Conversation} conversation
   * @param {string} type
   * @param {object} data
   * @param {string} [tempId]
   * @param {Event} [message] the one that it is about
   * @param {import("../files/types.js").Upload[]} [uploads]
   */
  async add(conversation, type, data, tempId, message, uploads) {
    if (this.isWiped) throw failure("signed_out", "the client was wiped");
    if (conversation.isDeleted) throw failure("not_found", "the conversation was deleted");
    this.plaintext.checkWrite(conversation, type, data);
    data = this.encryption?.writing(conversation, type, data, message) ?? data;
    const { emoji = "", change } = /** @type {Partial<Event>} */ (data);
    const isCast = message && change === "add" && isVote(emoji);
    const poll = isCast ? { editedAtMs: message.edited_at_ms ?? 0, wasOnline: this.connection.isOnline } : undefined;
    const origin = { fromAudience: conversation.isInAudience, poll };
    const item = this.queue(conversation, type, () => this.outbox.add(conversation.id, type, data, tempId, conversation.log.knownSeq, uploads, origin));
    this.begin(conversation);
    await this.outbox.kept(item);
    return item;
  }

  /**
   * Calls `add`, which puts a command into the outbox. With a message that this device encrypts, `encryption_on` is set.
   * @param {Conversation} conversation
   * @param {string} type
   * @param {() => import("./outbox.js").Outgoing} add
   */
  queue(conversation, type, add) {
    const { id, exists } = conversation;
    const hasRoom = this.outbox.items.length + 2 <= OUTBOX_MAX;
    if (!["dm:send", "dm:edit"].includes(type) || !hasRoom || !this.plaintext.lacksSetting(conversation)) return add();
    const data = { conversation_id: id, change: { settings: { encryption_on: true } } };
    // A direct conversation has no settings before its first message, and takes that one encrypted.
    const first = !exists && isDirectId(id) ? add() : null;
    this.outbox.add(id, "conversation:update", data, undefined, undefined, undefined, { isOptional: true });
    return first ?? add();
  }

  /** Something of it is in the outbox now. */
  begin(/** @type {Conversation} */ conversation) {
    this.typing.sent(conversation);
    this.sender.flush(conversation.id);
    this.changed();
  }

  /**
   * @param {import("./outbox.js").Outgoing} item
   * @param {Event} event its event, from the ack or from the log
   */
  #noteLeftOut(item, event) {
    if (!ADDITIONS.includes(item.type) || item.leftOut) return;
    const conversation = this.conversations.ensure(item.conversationId);
    const isIn = (/** @type {string} */ id) =>
      id === this.userId || conversation.members?.has(id) || event.members?.some((it) => it.user_id === id);
    item.leftOut = [...new Set(item.data.user_ids)].filter((id) => !isIn(id));
    if (item.leftOut.length > 0) this.emitter.emit("leftOut", item.leftOut, conversation);
  }

  learnUser(/** @type {Profile} */ user) {
    this.user = user;
    this.names.learn(user);
  }

  /** Returns why it is not for us, where it is not. */
  #welcome(/** @type {import("../protocol.js").Welcome} */ welcome) {
    this.clock.welcomed(welcome);
    // A visitor has no account, and so nothing to sync.
    if (this.rooms?.isVisitor) return null;
    if (welcome.user.user_id !== this.userId) return "wrong_user";
    this.learnUser(welcome.user);
    this.features.welcomed(welcome);
    this.sender.flushAll();
    this.previews.welcomed();
    this.screen.welcomed();
    this.inbox.welcomed(welcome);
    this.clock.setSynced(!this.inbox.isSyncing);
    this.reading.welcomed();
    this.unreadable.welcomed();
    this.disappearing.resume();
    if (this.shown) this.intake.look(this.shown);
    if (this.shown) void this.members.loadMarks(this.shown);
    this.history.preview(this.list());
    this.presence.begin();
    this.watchPresence();
    this.typing.welcomed();
    this.streams.load(this.shown);
    this.blocks.load();
    this.marker.welcomed();
    this.names.welcomed();
    this.keeper.flush();
    this.settings.load();
    if (!this.inbox.isSyncing) this.previews.recount();
    this.changed();
    return null;
  }

  /** The server knows nothing of our `rev`: what is held is of another life. */
  #reset() {
    this.#wasReset = true;
    this.conversations.tombstones.clear();
    for (const conversation of this.list()) {
      conversation.reset();
      this.cache?.touch(conversation.id);
    }
    this.cache?.synced(0);
    this.marker.reset();
    this.intake.reset();
    this.encryption?.reset?.();
  }

  #synced() {
    this.clock.setSynced(true);
    if (this.#wasReset) this.#forgetGhosts();
    this.keeper.flush();
    this.settings.load();
    this.history.preview(this.list());
    this.previews.recount();
    this.watchPresence();
    this.screen.update();
    this.changed();
  }

  /** Conversations that this life of the server does not know, and that nobody is about to begin. */
  #forgetGhosts() {
    this.#wasReset = false;
    for (const { exists, id, keeping, localDraft } of this.list()) {
      if (exists || keeping || localDraft || id === this.shown?.id || this.outbox.of(id).length > 0) continue;
      this.conversations.forget(id);
      this.cache?.touch(id);
    }
  }

  watchPresence() {
    const listed = this.shown ? [this.shown, ...this.list()] : this.list();
    const onScreen = listed.filter((it) => this.screen.hasPresence(it));
    const peers = onScreen.flatMap(({ peerId }) => (peerId && peerId !== this.userId ? [peerId] : []));
    if (this.connection.isOnline) this.presence.watch(peers);
  }
}
