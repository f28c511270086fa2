// What a room's pushes make of its messages, and of the names, files and streams that belong to them.

import { withDelta } from "../model/deltas.js";
import { patiently, report } from "../client/patience.js";
import { Emitter } from "../events.js";
import { timed } from "../model/disappear.js";
import { MessageWindow } from "./window.js";

/** @import { Event, Profile, RoomFile, RoomPage, RoomUpdate, Settings, Signal, StreamDelta } from "../protocol.js" */

/** @typedef {{ change: [], hearts: [count: number], signal: [signal: Signal], ended: [code: string] }} RoomEvents */

const PAGE_EVENTS = 50;
/** In a larger room, a request that all viewers make at once would overload the store. */
export const SMALL_ROOM_VIEWERS_MAX = 100;
const OWN_REACTIONS_EVENTS = 200;
const TIMER_MAX_MS = 3_600_000;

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
  /** @type {Map<string, RoomFile>} */
  files = new Map();
  /** @type {Map<string, StreamDelta & { expiresAtMs: number }>} each with its whole text */
  streams = new Map();
  /** @type {((update: RoomUpdate) => void) | undefined} gets each update, without the events that were known */
  onUpdate;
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
    this.window = new MessageWindow(this.#session.userId ?? "", page);
    this.window.keepEarlier(before);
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
    const events = (update.events ?? []).filter((it) => this.window.add(it));
    for (const event of events) {
      this.streams.delete(streamKey(event));
      this.name = event.name ?? this.name;
      this.settings = event.settings ?? this.settings;
    }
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

  /** The window stays until the next page. */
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

  /** A page is the same for all viewers, so it does not show which reactions are the user's. */
  async #loadOwnReactions(/** @type {number} */ lastSeq) {
    const { events } = await this.#history(lastSeq + 1, OWN_REACTIONS_EVENTS);
    this.window.change((event) => {
      const own = events.find(({ id }) => id === event.id)?.reactions?.filter((it) => it.mine);
      if (!own?.length || !event.reactions) return event;
      return {
        ...event,
        reactions: event.reactions.map((it) => ({
          ...it,
          mine: it.mine || own.some(({ emoji }) => emoji === it.emoji),
        })),
      };
    });
    this.#changed();
  }

  /** A stream whose beginning was missed shows only as its finished message. */
  #applyDelta(/** @type {StreamDelta} */ delta) {
    const stream = withDelta(this.streams.get(streamKey(delta)), delta);
    if (stream) this.streams.set(streamKey(delta), { ...stream, expiresAtMs: Date.now() + delta.expires_in_ms });
  }

  /** Keeps only the names and links that the window needs. */
  #take(/** @type {Pick<RoomUpdate, "users" | "files" | "viewers">} */ { users = [], files = [], viewers }) {
    for (const user of users) this.users.set(user.user_id, user);
    for (const file of files) this.files.set(file.key, file);
    const events = this.window.messages;
    retain(this.users, new Set(events.map((event) => event.sender_id)));
    retain(this.files, new Set(events.flatMap((event) => event.attachments ?? []).map((file) => file.key)));
    this.viewers = viewers;
    this.#changed();
  }

  /** Removes what has expired, and notifies the listeners. */
  #changed() {
    const nowMs = Date.now();
    this.window.change((event) => timed(event, { me: "", readNo: Infinity, nowMs }));
    for (const [key, stream] of this.streams) if (stream.expiresAtMs <= nowMs) this.streams.delete(key);
    const ends = [
      ...this.window.messages.flatMap((it) => it.disappears_at_ms ?? []),
      ...[...this.streams.values()].map((it) => it.expiresAtMs),
    ];
    if (this.#timer !== undefined) clearTimeout(this.#timer);
    if (ends.length > 0)
      this.#timer = setTimeout(() => this.#changed(), Math.min(TIMER_MAX_MS, Math.min(...ends) - nowMs));
    this.version++;
    this.emitter.emit("change");
  }
}

const streamKey = (/** @type {Event | StreamDelta} */ it) => `${it.sender_id}\n${it.temp_id}`;

function retain(/** @type {Map<string, unknown>} */ map, /** @type {Set<string>} */ keys) {
  for (const key of map.keys()) if (!keys.has(key)) map.delete(key);
}
