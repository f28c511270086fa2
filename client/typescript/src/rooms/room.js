// What an app sees of a watched room, and what it can do there.

import { fullJitterMs, sleep } from "../client/patience.js";
import { monotonicMs } from "../environment.js";
import { asError } from "../errors.js";
import { checkedUser, newUlid } from "../model/ids.js";
import { forWire } from "../model/placeholders.js";
import { WITHOUT_BACK_END_FIELDS, keptByEdit } from "../model/revise.js";

/** @import { Content, Event, StreamDelta } from "../protocol.js" */
/** @import { RoomEvents, RoomFeed } from "./feed.js" */

const WRITE_TIMEOUT_MS = 20_000;
const RETRY_MS = 500;

export class Room {
  #feed;
  #session;
  /** @type {Promise<unknown>} Writes wait for each other, so that a retry does not change their order. */
  #lastWrite = Promise.resolve();

  /**
   * @param {RoomFeed} feed
   * @param {import("./rooms.js").RoomSession} session
   */
  constructor(feed, session) {
    this.#feed = feed;
    this.#session = session;
  }

  /** `connecting`, `watching` or `ended`. An ended room has no messages. */
  get state() {
    return this.#feed.state;
  }

  /** Grows with every change: a snapshot for React's `useSyncExternalStore`. */
  get version() {
    return this.#feed.version;
  }

  get name() {
    return this.#feed.name;
  }

  /** The room's settings; `null` until the first page has arrived. */
  get settings() {
    return this.#feed.settings;
  }

  /** The number of sessions that watch. */
  get viewers() {
    return this.#feed.viewers;
  }

  /** Up to 300 messages, the oldest first: as edited, with replies in threads, and without deleted ones or those of blocked users. */
  get messages() {
    return this.#feed.window.messages.filter((it) => !this.#session.isBlocked?.(it.sender_id));
  }

  /** The pinned messages, the last one first, also those from before `messages`. */
  get pinned() {
    const held = [
      ...this.messages,
      ...this.#feed.window.pinned.filter((it) => !this.#session.isBlocked?.(it.sender_id)),
    ];
    return (this.settings?.pinned ?? []).flatMap((pin) => held.find((it) => it.id === pin.message_id) ?? []).reverse();
  }

  /**
   * The messages that the back end is still writing, each with its `text` so far.
   * @returns {StreamDelta[]}
   */
  get streams() {
    return [...this.#feed.streams.values()];
  }

  /** Whether `loadEarlier` may find more. Never for a visitor. */
  get hasEarlier() {
    return this.#feed.window.hasEarlier && this.#session.userId !== null;
  }

  /** A sender's `name` and `avatar_url`. */
  profileOf(/** @type {string} */ userId) {
    return this.#feed.users.get(userId);
  }

  /** Whether a sender is one of the room's hosts. A name proves nothing, because users can choose theirs. */
  isHost(/** @type {string} */ userId) {
    return this.#feed.hosts.has(userId);
  }

  /** The `url` of an attachment's `key`, in a room with `visitors`. Elsewhere, use `client.files.link(message, index)`. */
  linkOf(/** @type {string} */ key) {
    return this.#feed.files.get(key);
  }

  /**
   * Listens for `change`, `hearts` (a number), `signal` or `ended` (an error's code, or `closed`). Returns a function that stops it.
   * @template {keyof RoomEvents} Name
   * @param {Name} name
   * @param {(...values: RoomEvents[Name]) => void} listener
   */
  on(name, listener) {
    return this.#feed.emitter.on(name, listener);
  }

  /** Adds up to 50 earlier messages. */
  async loadEarlier() {
    if (this.hasEarlier) await this.#feed.loadEarlier();
  }

  /**
   * Resolves once the message is stored. Like all writes, it retries for 20 s and has no outbox. To try again after that, pass the same `temp_id` both times.
   * @param {Content & { thread?: string, temp_id?: string }} message
   */
  send(message) {
    return this.#write("dm:send", forWire(message));
  }

  edit(/** @type {Event} */ message, /** @type {string} */ content) {
    return this.#write(
      "dm:edit",
      forWire({ ...keptByEdit(message), ...WITHOUT_BACK_END_FIELDS, message_id: message.id, content }),
    );
  }

  /** Deletes a message. An admin can delete anybody's. */
  delete(/** @type {Event} */ message) {
    return this.#write("dm:delete", { message_id: message.id });
  }

  /**
   * Adds or removes a reaction. With over 100 viewers, the user's reactions from before the last page lack `mine`,
   * except for votes.
   */
  react(/** @type {Event} */ message, /** @type {string} */ emoji, /** @type {"add" | "remove"} */ change = "add") {
    return this.#write("dm:react", { message_id: message.id, emoji, change });
  }

  /** Removes another user's reaction. Only for admins. */
  removeReaction(/** @type {Event} */ message, /** @type {string} */ emoji, /** @type {string} */ userId) {
    return this.#write("dm:react", { message_id: message.id, emoji, change: "remove", user_id: checkedUser(userId) });
  }

  /** Bans a user. Only for admins. `removeMessages` also deletes the user's messages and reactions here. */
  ban(/** @type {string} */ userId, { removeMessages = false } = {}) {
    return this.#write("conversation:ban", {
      user_ids: [checkedUser(userId)],
      ...(removeMessages && { remove_messages: true }),
    });
  }

  /** Sends a heart, which may be lost. */
  heart() {
    this.#session.connection.request("room:heart", { conversation_id: this.#feed.id }).catch(() => {});
  }

  /** Stops watching. */
  close() {
    this.#feed.end("closed");
  }

  /**
   * @param {string} type
   * @param {{ temp_id?: string } & Record<string, unknown>} fields
   * @returns {Promise<Event>}
   */
  #write(type, fields) {
    const data = {
      ...fields,
      conversation_id: this.#feed.id,
      temp_id: fields.temp_id ?? newUlid(Date.now(), this.#session.random),
    };
    const deadlineMs = monotonicMs() + WRITE_TIMEOUT_MS;
    const written = this.#lastWrite.then(() => this.#retry(type, data, deadlineMs));
    this.#lastWrite = written.catch(() => {});
    return written;
  }

  async #retry(/** @type {string} */ type, /** @type {object} */ data, /** @type {number} */ deadlineMs) {
    for (let attempt = 0; ; attempt++) {
      try {
        return (await this.#session.connection.request(type, data)).message;
      } catch (thrown) {
        const error = asError(thrown);
        const waitMs = Math.max(error.retryAfterMs || RETRY_MS, fullJitterMs(attempt));
        if (!error.retryable || this.#session.connection.isStopped || monotonicMs() + waitMs > deadlineMs) throw error;
        await sleep(waitMs);
      }
    }
  }
}
