// `tertulia-client/rooms`: watches conversations without joining them, as a user or as a visitor. Nothing is stored.

import { Clock } from "../client/clock.js";
import { Connection } from "../client/connection.js";
import { webSocketOf } from "../client/options.js";
import { endpointOf, fillRandom } from "../environment.js";
import { memoryStorage } from "../storage/storage.js";
import { ClientRooms } from "./client-rooms.js";
import { Rooms } from "./rooms.js";

/** @typedef {import("./room.js").Room} Room */
/** @typedef {import("../client/options.js").ClientOptions} ClientOptions */
/** @import { Core } from "../client/core.js" */

/** A client needs a user id. The server never sees this one. */
const VISITOR_ID = "0000000000000000000V1S1T0R";

/** The value of the client's option `rooms`. */
export const rooms = () => ({ attach: (/** @type {Core} */ core) => new ClientRooms(core, core.userId) });

/** Options for `Client.open` with a visitor's `token`. Such a client serves the views and kits, and can only watch its room. */
export const asVisitor = () => ({
  userId: VISITOR_ID,
  storage: memoryStorage(),
  cache: null,
  rooms: { attach: (/** @type {Core} */ core) => new ClientRooms(core, null) },
});

/**
 * Watches a room without an account, on a connection of its own. `token` returns a visitor's token.
 * @param {string} conversationId
 * @param {Pick<ClientOptions, "url" | "token" | "platform" | "version" | "WebSocket" | "fetch">} options
 * @returns {Room}
 */
export function visit(conversationId, options) {
  const clock = new Clock("", null);
  /** @type {Connection} */
  const connection = new Connection({
    url: endpointOf(options.url),
    WebSocket: webSocketOf(options),
    fetch: options.fetch,
    token: async (refused) => options.token(refused),
    hello: (token) => ({ token, client: { platform: options.platform, version: options.version } }),
    welcome: (welcome) => (clock.welcomed(welcome), null),
    push: (type, data) => all.apply(type, data),
    state: () => all.connectionChanged(),
    stopped: (code) => all.end(code),
  });
  const all = new Rooms({ connection, userId: null, clock, random: fillRandom });
  const room = all.watch(conversationId);
  room.on("ended", () => connection.stop());
  connection.start();
  return room;
}
