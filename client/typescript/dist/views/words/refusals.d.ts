/**
 * Why a change of the user's profile was refused.
 * @param {Words} t
 * @param {unknown} error
 * @param {{ name?: string, avatar_url?: string }} change
 */
export function profileErrorText(t: Words, error: unknown, { name, avatar_url: picture }: {
    name?: string;
    avatar_url?: string;
}): string;
/**
 * Why something in the outbox has failed.
 * @param {Client} client
 * @param {Words} t
 * @param {Outgoing} item
 */
export function failureText(client: Client, t: Words, { type, data, reason, conversationId }: Outgoing): string;
export function joinErrorText(t: Words, error: unknown): string;
export function notifyErrorText(t: Words, error: unknown): string;
export function leftOutText(client: Client, t: Words, userIds: string[]): string;
import type { Words } from "./values.js";
import type { Client } from "../../index.js";
import type { Outgoing } from "../../index.js";
