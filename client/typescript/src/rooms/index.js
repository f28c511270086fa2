// `tertulia-client/rooms`: watches conversations without joining them, as a user or as a visitor. Nothing is stored.

import { Connection } from "../client/connection.js";
import { webSocketOf } from "../client/options.js";
import { endpointOf, fillRandom } from "../environment.js";
import { Rooms } from "./rooms.js";

/** @typedef {import("./room.js").Room} Room */
/** @typedef {import("../client/options.js").ClientOptions} ClientOptions */

/** The value of the client's option `rooms`. */
export const rooms = () => ({
  attach(/** @type {import("../client/core.js").Core} */ core) {
    const all = new Rooms({ connection: core.connection, userId: core.userId, random: core.random });
    core.emitter.on("connection", () => all.connectionChanged());
    core.emitter.on("stopped", (code) => all.end(code));
    return all;
  },
});

/**
 * Watches a room without an account, on a connection of its own. `token` returns a visitor's token.
 * @param {string} conversationId
 * @param {Pick<ClientOptions, "url" | "token" | "platform" | "version" | "WebSocket" | "fetch">} options
 * @returns {Room}
 */
export function visit(conversationId, options) {
  /** @type {Connection} */
  const connection = new Connection({
    url: endpointOf(options.url),
    WebSocket: webSocketOf(options),
    fetch: options.fetch,
    token: async (refused) => options.token(refused),
    hello: (token) => ({ token, client: { platform: options.platform, version: options.version } }),
    welcome: () => null,
    push: (type, data) => all.apply(type, data),
    state: () => all.connectionChanged(),
    stopped: (code) => all.end(code),
  });
  const all = new Rooms({ connection, userId: null, random: fillRandom });
  const room = all.watch(conversationId);
  room.on("ended", () => connection.stop());
  connection.start();
  return room;
}
