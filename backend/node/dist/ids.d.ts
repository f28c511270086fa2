/** The id as it is sent. Refuses what `String` would turn into somebody's id by accident, such as `undefined`. */
export function userText(user: UserId): string;
export function teamText(team: unknown): string;
/** The ULID under which the cluster stores and logs this user. */
export function internalUserId(user: UserId): string;
/**
 * The id of the conversation between two users, or between a user and the app.
 * @param {UserId} user
 * @param {UserId} other a user, or `APP`
 */
export function directConversationId(user: UserId, other: UserId): string;
/** A user id as one segment of a path. */
export function userSegment(user: UserId): string;
export function teamSegment(team: unknown): string;
/** Any other id, or a number, as one segment of a path. */
export function segment(value: string | number): string;
/** @import { UserId } from "./types.js" */
/** The `sender_id` of what the app itself does. */
export const APP: "00000000000000000000000000";
import type { UserId } from "./types.js";
