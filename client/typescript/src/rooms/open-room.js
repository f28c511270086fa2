// Watches a conversation that is on a screen, if it is a room, so that the views can treat it like any other.
//
// A member or follower has a row in the list and a stored log, and gets only the viewer count, hearts, names and
// streams from here. For anybody else the feed's window is the conversation's log. Writes go through the outbox in both
// cases.

import { defaultSettings } from "../model/fields.js";
import { isDirectId } from "../model/ids.js";
import { LINK_MARGIN_MS, SMALL_ROOM_VIEWERS_MAX } from "./feed.js";
import { WindowLog } from "./window-log.js";

/** The server has counted a heart within this time, or has dropped it. */
const HEART_ECHO_MS = 3_000;

export class OpenRoom {
  #id;
  #core;
  #rooms;
  /** @type {import("./feed.js").RoomFeed | null} */
  #feed = null;
  /** Whether the user was online, and had a row, at the last review. */
  #before = { isOnline: false, hasRow: false };
  /** The user's hearts that were shown, and that the server has not sent back yet. */
  #ownHearts = { count: 0, atMs: 0 };

  /**
   * @param {string} id
   * @param {import("../client/core.js").Core} core
   * @param {import("./client-rooms.js").ClientRooms} rooms
   */
  constructor(id, core, rooms) {
    this.#id = id;
    this.#core = core;
    this.#rooms = rooms;
  }

  get isPending() {
    return this.#feed ? this.#feed.state === "connecting" : this.#core.connection.isOnline && this.#mayBeRoom;
  }

  get isWatching() {
    return this.#feed?.state === "watching";
  }

  get viewers() {
    return this.#feed?.viewers ?? 0;
  }

  /** Whether the room has so many viewers that a view must fetch only what its user asks for. */
  get isCrowded() {
    return this.viewers > SMALL_ROOM_VIEWERS_MAX;
  }

  get messages() {
    return this.#feed?.window.messages ?? [];
  }

  get hasEarlier() {
    return !this.#rooms.isVisitor && this.#feed?.window.hasEarlier === true;
  }

  async loadEarlier() {
    await this.#feed?.loadEarlier();
  }

  isHost(/** @type {string} */ userId) {
    return this.#feed?.hosts.has(userId) ?? false;
  }

  profileOf(/** @type {string} */ userId) {
    return this.#feed?.users.get(userId);
  }

  linkOf(/** @type {string} */ key) {
    const { url, expires_at_ms: endMs = Infinity } = this.#feed?.files.get(key) ?? {};
    return this.#rooms.isVisitor || endMs > this.#core.clock.now() + LINK_MARGIN_MS ? url : undefined;
  }

  /** Sends a heart, and shows it at once. */
  heart() {
    this.#ownHearts = { count: this.#awaitedHearts + 1, atMs: Date.now() };
    this.#core.connection.request("room:heart", { conversation_id: this.#id }).catch(() => {});
    this.#core.emitter.emit("hearts", 1, this.#id);
  }

  /** Asks again after the access has ended. The server does not notify a former viewer of a new grant. */
  retry() {
    if (this.#feed?.state !== "ended" || !this.#conversation?.isOnlyWatched) return;
    this.#feed = null;
    this.review();
  }

  /**
   * Starts watching once the client is online and has the list. After a refusal it tries again on the next connection,
   * or when the user gets a row.
   */
  review() {
    const { connection, inbox } = this.#core;
    const [before, now] = [this.#before, { isOnline: connection.isOnline, hasRow: this.#hasRow }];
    this.#before = now;
    const hasNewChance = (now.isOnline && !before.isOnline) || (now.hasRow && !before.hasRow);
    if (this.#feed?.state === "ended" && hasNewChance) this.#feed = null;
    // Wait for the conversation list. Without it, a member would be mistaken for a viewer.
    if (this.#feed || !now.isOnline || !this.#mayBeRoom || (inbox.isSyncing && !now.hasRow)) return;
    const feed = (this.#feed = this.#rooms.feed(this.#id));
    feed.onUpdate = (update) => this.#passOn(update);
    feed.emitter.on("change", () => this.#feedChanged(feed));
  }

  close() {
    this.#feed?.end("closed");
    const conversation = this.#conversation;
    if (conversation) conversation.room = null;
    // The next screen must not begin as if the access had ended.
    if (conversation?.isOnlyWatched) conversation.leftSeq = null;
    this.#core.changed();
  }

  /** Copies the feed into a conversation that has no row. */
  mirror() {
    const [feed, conversation, { outbox, streams }] = [this.#feed, this.#conversation, this.#core];
    if (!feed || !conversation?.isOnlyWatched) return;
    // A retry is waiting for the server's response: keep showing that the access has ended.
    if (feed.state === "connecting" && !feed.settings && conversation.leftSeq) return;
    const [{ log: held }, hasEnded] = [conversation, feed.state === "ended"];
    const log = held instanceof WindowLog && held.window === feed.window ? held : new WindowLog(feed.window);
    log.update();
    conversation.log = log;
    conversation.name = feed.name || conversation.name;
    conversation.settings = { ...defaultSettings(), ...(!hasEnded && feed.settings) };
    // A viewer's access ends without an event, so `leftSeq` gets an arbitrary value.
    conversation.leftSeq = hasEnded ? 1 : null;
    outbox.dropSettled(this.#id, hasEnded ? Infinity : log.lastSeq);
    for (const event of log.events) if (event.sender_id === this.#core.userId) outbox.remove(event.temp_id);
    if (log !== held) streams.clear(this.#id);
  }

  get #conversation() {
    return this.#core.conversations.get(this.#id);
  }

  get #hasRow() {
    return Boolean(this.#conversation?.exists && this.#conversation.isMember);
  }

  get #mayBeRoom() {
    const { outbox } = this.#core;
    if (isDirectId(this.#id)) return false;
    if (this.#hasRow) return this.#conversation?.isRoom === true;
    return !outbox.of(this.#id).some(({ type }) => type === "conversation:create" || type === "conversation:join");
  }

  get #awaitedHearts() {
    return Date.now() - this.#ownHearts.atMs < HEART_ECHO_MS ? this.#ownHearts.count : 0;
  }

  #feedChanged(/** @type {import("./feed.js").RoomFeed} */ feed) {
    if (feed.state === "watching") {
      // The server lets a member watch any group, so close the feed if this is not a room.
      if ((feed.settings?.audience ?? "nobody") === "nobody" || feed.id !== this.#id) return feed.end("closed");
      const conversation = this.#core.conversations.ensure(this.#id);
      conversation.room = this;
      if (!this.#hasRow) this.#core.dropRow(conversation);
    }
    this.mirror();
    this.#core.changed();
  }

  #passOn(/** @type {import("../protocol.js").RoomUpdate} */ { deltas = [], events = [], signals = [], hearts }) {
    const [conversation, { emitter, sender, streams, userId }] = [this.#conversation, this.#core];
    if (!conversation) return;
    for (const delta of deltas) streams.apply(delta);
    for (const event of conversation.isOnlyWatched ? events : []) {
      streams.end(event);
      if (event.kind === "updated") sender.release(this.#id);
      if (event.kind === "message" && event.sender_id !== userId) emitter.emit("watched", event, conversation);
    }
    // Members of a small group already get signals as ordinary pushes.
    if (conversation.isInAudience || conversation.kind === "large_group")
      for (const signal of signals) emitter.emit("signal", signal);
    const echoed = Math.min(hearts, this.#awaitedHearts);
    this.#ownHearts.count -= echoed;
    if (hearts > echoed) emitter.emit("hearts", hearts - echoed, this.#id);
    this.#core.changed();
  }
}
