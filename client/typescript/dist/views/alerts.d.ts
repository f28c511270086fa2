/**
 * Whether a message that has arrived deserves an alert, if the user is not looking at its conversation. In a large
 * group, a message without a mention that gets `true` starts a minute in which only mentions do.
 * @param {Client} client
 * @param {Event} message
 */
export function deservesAlert(client: Client, message: Event): boolean;
/**
 * Whether the message is read, deleted, cleared or expired, or its sender is blocked. Ask after each `change`.
 * @param {Client} client
 * @param {Event} message
 */
export function isAlertOver(client: Client, message: Event): boolean;
/**
 * Whether it is now within the user's quiet hours, in which not even a mention notifies.
 * @param {Client} client
 * @param {QuietHours | null | undefined} hours as from `GET /v1/notifications`
 */
export function isInQuietHours(client: Client, hours: QuietHours | null | undefined): boolean;
import type { Client } from "../index.js";
import type { Event } from "../index.js";
import type { QuietHours } from "../push/push.js";
