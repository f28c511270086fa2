// Keeps a connection watching its rooms, and passes their pushes on.

import { patiently } from "../client/patience.js";
import { asError } from "../errors.js";
import { RoomFeed } from "./feed.js";
import { Room } from "./room.js";

/**
 * @typedef {object} RoomSession
 * @property {import("../client/connection.js").Connection} connection
 * @property {string | null} userId `null` for a visitor
 * @property {import("../client/clock.js").Clock} clock
 * @property {typeof import("../environment.js").fillRandom} random
 * @property {(userId: string) => boolean} [isBlocked]
 */

export class Rooms {
  #session;
  /** @type {Set<RoomFeed>} One room can have several feeds. */
  #feeds = new Set();

  /** @param {RoomSession} session */
  constructor(session) {
    this.#session = session;
  }

  /** Watches a room until its `close`, also after a reconnection. */
  watch(/** @type {string} */ conversationId) {
    return new Room(this.feed(conversationId), this.#session);
  }

  /** Watches a room until the feed ends. */
  feed(/** @type {string} */ conversationId) {
    const feed = new RoomFeed(conversationId.toUpperCase(), this.#session);
    this.#feeds.add(feed);
    feed.onLinksExpiring = () => void this.#request(feed.id);
    feed.emitter.on("ended", () => {
      this.#feeds.delete(feed);
      if (this.#of(feed.id).length > 0) return;
      // Ignore a failure, because a watch also ends with its connection.
      this.#session.connection.request("room:unwatch", { conversation_id: feed.id }).catch(() => {});
    });
    void this.#request(feed.id);
    return feed;
  }

  blocksChanged() {
    for (const feed of this.#feeds) feed.refresh();
  }

  connectionChanged() {
    for (const feed of this.#feeds) feed.interrupt();
    for (const id of new Set([...this.#feeds].map((feed) => feed.id))) void this.#request(id);
  }

  end(/** @type {string} */ code) {
    for (const feed of this.#feeds) feed.end(code);
  }

  apply(/** @type {string} */ type, /** @type {any} */ data) {
    for (const feed of this.#of(data.conversation_id)) {
      // Another feed's listener may have closed it.
      if (feed.state === "ended") continue;
      if (type === "room:page") feed.applyPage(data);
      else if (type === "room:update") feed.applyUpdate(data);
      else if (type === "room:ended") feed.interrupt();
    }
    // Ask to watch again: the user may still have access as a member.
    if (type === "room:ended") void this.#request(data.conversation_id);
  }

  async #request(/** @type {string} */ id) {
    const query = { conversation_id: id, totals: true };
    try {
      await patiently(async () => this.#of(id).length > 0 && this.#session.connection.request("room:watch", query));
    } catch (thrown) {
      const { code = "internal" } = asError(thrown);
      if (code !== "lost") for (const feed of this.#of(id)) feed.end(code);
    }
  }

  #of(/** @type {string} */ id) {
    return [...this.#feeds].filter((feed) => feed.id === id);
  }
}
