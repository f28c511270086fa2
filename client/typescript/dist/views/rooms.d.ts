/**
 * Watches a room while it has subscribers. `null` for any other conversation, and without access. It needs the client's option `rooms`.
 * @param {Client} client
 * @param {string} id
 */
export function roomView(client: Client, id: string): {
    heart: () => void | undefined;
    toggleFollowing: () => Promise<void | undefined>;
    /**
     * the listener is called when there is a new snapshot
     */
    subscribe: (listener: () => void) => () => void;
    getSnapshot: () => RoomInfo | null;
    /**
     * computes it again, after a change outside the client
     */
    refresh: () => void;
};
/**
 * A view's effect that keeps a room open. It returns whether the server's answer is pending.
 * @param {Client} client
 * @param {string} id
 */
export function keepingOpen(client: Client, id: string): (/** @type {boolean} */ isWatched: boolean) => boolean;
/**
 * The most that a room's rules for its audience allow the user. They do not limit members.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function audienceRightOf(client: Client, { isInAudience, settings }: Conversation): import("../schemas.generated.js").AudienceRight;
/**
 * The key of the text that replaces the composer in a room; `undefined` if that of `readOnly` applies.
 * @param {Client} client
 * @param {import("./conversations.js").ConversationInfo} chat
 */
export function roomNoticeOf(client: Client, { conversation, readOnly, settings }: import("./conversations.js").ConversationInfo): "accessEnded" | "signInTitle" | undefined;
/**
 * The hearts to draw for an event `hearts`. `drift` is sideways, from -1 to 1.
 * @param {number} count
 * @param {number} flying how many are being drawn
 */
export function heartsToDraw(count: number, flying: number): {
    delayMs: number;
    drift: number;
}[];
/** Whether a live layout shows only the beginning of this message, until the user asks for more. */
export function isTooLong({ text, poll, place, answer, isStreaming }: import("./rows.js").MessageRow): boolean;
export const HEART_FLIGHT_MS: 2000;
/** The choices for slow mode. */
export const SLOW_MODE_SECONDS: number[];
export type RoomInfo = {
    /**
     * `null` without a connection
     */
    viewers: number | null;
    follows: boolean;
    /**
     * whether the user can change `follows`
     */
    offersFollowing: boolean;
};
import type { Client } from "../index.js";
import type { Conversation } from "../index.js";
