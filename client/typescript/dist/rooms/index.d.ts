/**
 * Watches a room without an account, on a connection of its own. `token` returns a visitor's token.
 * @param {string} conversationId
 * @param {Pick<ClientOptions, "url" | "token" | "platform" | "version" | "WebSocket" | "fetch">} options
 * @returns {Room}
 */
export function visit(conversationId: string, options: Pick<ClientOptions, "url" | "token" | "platform" | "version" | "WebSocket" | "fetch">): Room;
export function rooms(): {
    attach: (core: Core) => ClientRooms;
};
export function asVisitor(): {
    userId: string;
    storage: import("../storage/storage.js").KeyValueStorage;
    cache: null;
    rooms: {
        attach: (core: Core) => ClientRooms;
    };
};
export type Room = import("./room.js").Room;
export type ClientOptions = import("../client/options.js").ClientOptions;
import type { Core } from "../client/core.js";
import { ClientRooms } from "./client-rooms.js";
