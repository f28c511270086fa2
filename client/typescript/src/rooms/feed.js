// Applies a room's pushes to its messages, and to the names, files and streams that belong to them.

import { withDelta } from "../model/deltas.js";
import { patiently, report, sleep } from "../client/patience.js";
import { Emitter } from "../events.js";
import { timed } from "../model/disappear.js";
import { MessageWindow } from "./window.js";

/** @import { Event, Profile, RoomFile, RoomPage, RoomUpdate, Settings, Signal, StreamDelta } from "../protocol.js" */

/** @typedef {{ change: [], hearts: [count: number], signal: [signal: Signal], ended: [code: string] }} RoomEvents */

const PAGE_EVENTS = 50;
/** In a larger room, a request that all viewers make at once would overload the store. */
export const SMALL_ROOM_VIEWERS_MAX = 100;
const OWN_REACTIONS_EVENTS = 200;
/** Viewers fetch their own votes at random times, this far apart on average. */
const READ_EVERY_MS = 2;
const TIMER_MAX_MS = 3_600_000;
/** A link to a file that expires sooner is replaced. */
export const LINK_MARGIN_MS = 60_000;

export class RoomFeed {
  emitter = /** @type {Emitter<RoomEvents>} */ (new Emitter());
  /** @type {"connecting" | "watching" | "ended"} */
  state = "connecting";
  version = 0;
  name = "";
  /** @type {Settings | null} */
  settings = null;
  viewers = 0;
  window = new MessageWindow("");
  /** @type {Map<string, Profile>} */
  users = new Map();
  /** @type {Set<string>} those of `users` who are hosts */
  hosts = new Set();
  /** @type {Map<string, RoomFile>} */
  files = new Map();
  /** @type {Map<string, StreamDelta & { expiresAtMs: number }>} the open streams, each with its text so far */
  streams = new Map();
  /** @type {((update: RoomUpdate) => void) | undefined} gets each update, without the events that were known */
  onUpdate;
  /** @type {(() => void) | undefined} */
  onLinksExpiring;
  #pageAtMs = 0;
  /** The margin is random, so that visitors do not all renew their links at once. */
  #linkMarginMs = (LINK_MARGIN_MS * (1 + Math.random())) / 2;
  #session;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  /**
   * @param {string} id
   * @param {import("./rooms.js").RoomSession} session
   */
  constructor(id, session) {
    this.id = id;
    this.#session = session;
  }

  applyPage(/** @type {RoomPage} */ page) {
    this.streams.clear();
    this.state = "watching";
    this.name = page.name;
    this.settings = page.settings;
    const before = this.window;
    this.window = new MessageWindow(this.#session.userId, page);
    this.window.keepEarlier(before);
    this.#keepPinned(page.pinned);
    this.#pageAtMs = this.#session.clock.now();
    this.#take(page);
    if (
      this.#session.userId &&
      page.viewers <= SMALL_ROOM_VIEWERS_MAX &&
      page.events.some((event) => event.reactions?.length)
    ) {
      this.#loadOwnReactions(page.last_seq).catch((error) => report("history", error));
    }
  }

  applyUpdate(/** @type {RoomUpdate} */ update) {
    if (this.state !== "watching") return;
    for (const delta of update.deltas ?? []) this.#applyDelta(delta);
    const totals = (update.totals ?? []).map((total) => asVote(total, this.id));
    /** @type {Event[]} */
    const events = [];
    // The sort is stable, so the user's own vote goes before the total with the same `seq`.
    for (const event of [...(update.events ?? []), ...totals].sort((a, b) => a.seq - b.seq)) {
      if (!this.window.add(event) || totals.includes(event)) continue;
      events.push(event);
      this.streams.delete(streamKey(event));
      this.name = event.name ?? this.name;
      this.settings = event.settings ?? this.settings;
      if (event.settings) this.#keepPinned();
      for (const { user_id, role } of event.kind === "left" ? (event.members ?? []) : [])
        if (role !== "owner") this.hosts.delete(user_id);
    }
    const held = this.window.pinned;
    if (update.pinned) this.#keepPinned(update.pinned);
    for (const pin of this.#session.userId ? this.window.pinned : [])
      if (pin.poll?.voters && !held.includes(pin))
        this.#loadOwnVotes(pin, update.viewers).catch((error) => report("history", error));
    if (update.own_votes) this.#markOwn(update.own_votes);
    this.#take(update);
    this.onUpdate?.({ ...update, events });
    for (const signal of update.signals ?? []) this.emitter.emit("signal", signal);
    if (update.hearts > 0) this.emitter.emit("hearts", update.hearts);
  }

  async loadEarlier() {
    /** @type {Profile[]} */
    let users = [];
    await this.window.extend(async (beforeSeq) => {
      const page = await this.#history(beforeSeq, PAGE_EVENTS);
      const user_ids = [...new Set(page.events.map((event) => event.sender_id))].filter((id) => !this.users.has(id));
      if (user_ids.length > 0) ({ users } = await this.#session.connection.request("profile:get", { user_ids }));
      return page;
    });
    this.#take({ users, viewers: this.viewers });
  }

  /** Marks the feed as connecting again. Its messages stay until the next page arrives. */
  interrupt() {
    this.state = "connecting";
    this.#changed();
  }

  /** Notifies the listeners of a change outside the room. */
  refresh() {
    this.#changed();
  }

  end(/** @type {string} */ code) {
    if (this.state === "ended") return;
    this.streams.clear();
    this.window = new MessageWindow("");
    this.state = "ended";
    this.#take({ viewers: 0 });
    this.emitter.emit("ended", code);
  }

  /** @returns {Promise<import("../protocol.js").HistoryPage>} */
  #history(/** @type {number} */ beforeSeq, /** @type {number} */ limit) {
    const query = { conversation_id: this.id, before_seq: beforeSeq, limit };
    return patiently(() => this.#session.connection.request("history", query));
  }

  /** Fetches the user's own reactions. A page is the same for all viewers, so it does not mark them. */
  async #loadOwnReactions(/** @type {number} */ lastSeq, limit = OWN_REACTIONS_EVENTS) {
    const { events } = await this.#history(lastSeq + 1, limit);
    const ownOf = (/** @type {Event} */ { id, reactions = [] }) =>
      reactions.flatMap(({ emoji, mine }) => (mine ? { message_id: id, emoji } : []));
    this.#markOwn(events.flatMap(ownOf));
    this.#changed();
  }

  /** Fetches the user's votes in an older poll that was pinned. A random delay spreads the viewers' requests. */
  async #loadOwnVotes(/** @type {Event} */ poll, /** @type {number} */ viewers) {
    await sleep(Math.random() * viewers * READ_EVERY_MS);
    if (this.state === "watching") await this.#loadOwnReactions(poll.seq, 1);
  }

  #markOwn(/** @type {{ message_id: string, emoji: string }[]} */ reactions) {
    this.window.change((event) => {
      const own = reactions.filter((it) => it.message_id === event.id).map((it) => it.emoji);
      if (own.length === 0 || !event.reactions) return event;
      return { ...event, reactions: event.reactions.map((it) => ({ ...it, mine: it.mine || own.includes(it.emoji) })) };
    });
  }

  #keepPinned(/** @type {RoomUpdate["pinned"]} */ pushed = undefined) {
    this.window.keepPinned(this.settings?.pinned?.map((it) => it.message_id) ?? [], pushed);
  }

  /**
   * When a visitor must fetch a new page, which is the only way to renew links to files. Links that the last page did
   * not renew are ignored.
   */
  get #renewsAtMs() {
    if (this.#session.userId !== null || this.state !== "watching") return Infinity;
    const ends = [...this.files.values()].map((it) => it.expires_at_ms ?? Infinity);
    return Math.min(...ends.filter((it) => it > this.#pageAtMs + 2 * LINK_MARGIN_MS)) - this.#linkMarginMs;
  }

  /** A stream whose beginning was missed shows only as its finished message. */
  #applyDelta(/** @type {StreamDelta} */ delta) {
    const stream = withDelta(this.streams.get(streamKey(delta)), delta);
    if (stream) this.streams.set(streamKey(delta), { ...stream, expiresAtMs: Date.now() + delta.expires_in_ms });
  }

  /** Keeps only the names and links that the window needs. */
  #take(
    /** @type {Pick<RoomUpdate, "users" | "hosts" | "files" | "viewers">} */ {
      users = [],
      hosts = [],
      files = [],
      viewers,
    },
  ) {
    for (const user of users) this.users.set(user.user_id, user);
    const stays = (/** @type {string} */ id) => this.users.has(id) && users.every((it) => it.user_id !== id);
    this.hosts = new Set([...[...this.hosts].filter(stays), ...hosts]);
    for (const file of files) this.files.set(file.key, file);
    const events = [...this.window.messages, ...this.window.pinned];
    retain(this.users, new Set(events.map((event) => event.sender_id)));
    retain(this.files, new Set(events.flatMap((event) => event.attachments ?? []).map((file) => file.key)));
    this.viewers = viewers;
    this.#changed();
  }

  /** Removes what has expired, and notifies the listeners. */
  #changed() {
    const [nowMs, { clock }] = [Date.now(), this.#session];
    this.window.change((event) => timed(event, { me: "", readNo: Infinity, nowMs: clock.now() }));
    for (const [key, stream] of this.streams) if (stream.expiresAtMs <= nowMs) this.streams.delete(key);
    if (this.#renewsAtMs <= clock.now()) {
      this.#pageAtMs = clock.now();
      this.onLinksExpiring?.();
    }
    const nextMs = Math.min(
      clock.onDevice(this.#renewsAtMs),
      ...[...this.window.messages, ...this.window.pinned].map((it) => clock.onDevice(it.disappears_at_ms ?? Infinity)),
      ...[...this.streams.values()].map((it) => it.expiresAtMs),
    );
    if (this.#timer !== undefined) clearTimeout(this.#timer);
    if (nextMs < Infinity) this.#timer = setTimeout(() => this.#changed(), Math.min(TIMER_MAX_MS, nextMs - nowMs));
    this.version++;
    this.emitter.emit("change");
  }
}

const streamKey = (/** @type {Event | StreamDelta} */ it) => `${it.sender_id}\n${it.temp_id}`;

/**
 * Converts a poll's total into a reaction event without a sender, so that it can be applied like a vote.
 * @param {NonNullable<RoomUpdate["totals"]>[number]} total
 * @param {string} conversation_id
 * @returns {Event}
 */
function asVote(total, conversation_id) {
  const envelope = {
    id: `total-${total.seq}`,
    conversation_id,
    sender_id: "",
    temp_id: "",
    message_no: 0,
    created_at_ms: 0,
  };
  return { ...envelope, kind: "reaction", ...total };
}

function retain(/** @type {Map<string, unknown>} */ map, /** @type {Set<string>} */ keys) {
  for (const key of map.keys()) if (!keys.has(key)) map.delete(key);
}
