/** @typedef {string | number} UserId the app's own id: `42` and `"42"` are the same user */
/** The id as the server writes it: text, and a ULID in upper case. */
export function userText(id: UserId): string;
/** The same, but throws a `TypeError` for what is no user's id. */
export function checkedUser(id: UserId): string;
/** The ULID under which the server stores and logs a user. */
export function internalUserId(id: UserId): string;
/** A user in storage keys. It has no dot, so that no user's prefix begins another's. ULIDs stay as they were stored. */
export function userKey(id: string): string;
/** A new ULID: 48 bits of milliseconds, 80 random bits. */
export function newUlid(nowMs?: number, random?: typeof fillRandom): string;
/**
 * @param {UserId} userA
 * @param {UserId} userB
 */
export function directConversationId(userA: UserId, userB: UserId): string;
/**
 * Whether a conversation's id is derived from these two users, and from this key of the app's if there is one.
 * @param {string} id
 * @param {UserId} userA
 * @param {UserId} userB
 * @param {string} [key]
 */
export function isDirectBetween(id: string, userA: UserId, userB: UserId, key?: string): boolean;
/** The `temp_id` under which a failed command is tried again. Every window gets the same one. */
export function retryId(tempId: string): string;
/** The `sender_id` of the app's own events. No user can have it. */
export const APP_ID: "00000000000000000000000000";
export function isDirectId(id: string): boolean;
export function timeOfUlid(id: string): number;
/**
 * the app's own id: `42` and `"42"` are the same user
 */
export type UserId = string | number;
import { fillRandom } from "../environment.js";
