/**
 * @typedef {object} RoomSession
 * @property {import("../client/connection.js").Connection} connection
 * @property {string | null} userId `null` for a visitor
 * @property {import("../client/clock.js").Clock} clock
 * @property {typeof import("../environment.js").fillRandom} random
 * @property {(userId: string) => boolean} [isBlocked]
 */
export class Rooms {
    /** @param {RoomSession} session */
    constructor(session: RoomSession);
    /** Watches a room until its `close`, also after a reconnection. */
    watch(conversationId: string): Room;
    /** Watches a room until the feed ends. */
    feed(conversationId: string): RoomFeed;
    blocksChanged(): void;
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
    clock: import("../client/clock.js").Clock;
    random: typeof import("../environment.js").fillRandom;
    isBlocked?: ((userId: string) => boolean) | undefined;
};
import { Room } from "./room.js";
import { RoomFeed } from "./feed.js";
