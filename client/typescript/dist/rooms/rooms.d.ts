/**
 * @typedef {object} RoomSession
 * @property {import("../client/connection.js").Connection} connection
 * @property {string | null} userId `null` for a visitor
 * @property {typeof import("../environment.js").fillRandom} random
 */
export class Rooms {
    /** @param {RoomSession} session */
    constructor(session: RoomSession);
    /** Watches a room until its `close`, also after a reconnection. */
    watch(conversationId: string): Room;
    connectionChanged(): void;
    end(code: string): void;
    apply(type: string, data: any): void;
    #private;
}
export type RoomSession = {
    connection: import("../client/connection.js").Connection;
    /**
     * `null` for a visitor
     */
    userId: string | null;
    random: typeof import("../environment.js").fillRandom;
};
import { Room } from "./room.js";
