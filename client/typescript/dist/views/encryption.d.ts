/**
 * Whether this device encrypts here, and the server refuses that. No message can be sent until somebody else turns
 * encryption on for all members, or the user agrees to turn it off on this device.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function isEncryptionRefused(client: Client, conversation: Conversation): boolean;
/**
 * Whether to offer "Encrypt", in an app that has encryption.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function mayEncrypt(client: Client, conversation: Conversation): boolean;
/**
 * Turns encryption on: at once on this device, and for the other members by a settings update, which shows as a line in
 * the chat. A device that has no `encryption` yet sends nothing there until it has.
 * @param {Client} client
 * @param {{ setEncrypted(conversation: Conversation, isOn: boolean): Promise<unknown> } | undefined} encryption
 * @param {Conversation} conversation
 */
export function turnOnEncryption(client: Client, encryption: {
    setEncrypted(conversation: Conversation, isOn: boolean): Promise<unknown>;
} | undefined, conversation: Conversation): Promise<void>;
export function mayRequireEncryption({ features }: Client): boolean;
import type { Client } from "../index.js";
import type { Conversation } from "../index.js";
