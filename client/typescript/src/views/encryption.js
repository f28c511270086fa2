// Who can turn encryption on, and when the user must be asked to turn it off.

import { turnsEncryptionOn } from "../client/plaintext.js";

/** @import { Client, Conversation } from "../index.js" */

/** Whether the server lets this user set `encryption_on`. */
function maySetEncryptionOn(/** @type {Conversation} */ conversation) {
  const { encryptionPolicy, isActive, isGroup, kind, settings } = conversation;
  // Encryption is for up to 500 members.
  if (!isActive || kind === "large_group" || encryptionPolicy === "never" || settings.locked) return false;
  return !isGroup || conversation.mayAs(settings.who_changes);
}

/**
 * Whether this device encrypts here, and the server refuses that. No message can be sent until somebody else turns
 * encryption on for all members, or the user agrees to turn it off on this device.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function isEncryptionRefused(client, conversation) {
  if (conversation.acceptsCiphertext || conversation.hasStaleSettings || !client.isEncrypted(conversation))
    return false;
  return !maySetEncryptionOn(conversation) && !client.outgoing(conversation).some(turnsEncryptionOn);
}

/** Whether a new group offers "Require encryption", in an app that has encryption. */
export const mayRequireEncryption = (/** @type {Client} */ { features }) =>
  features.createsEncrypted && features.encryption !== "never" && features.encryption !== "required";

/**
 * Whether to offer "Encrypt", in an app that has encryption.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function mayEncrypt(client, conversation) {
  return !conversation.hasStaleSettings && !client.isEncrypted(conversation) && maySetEncryptionOn(conversation);
}

/**
 * Turns encryption on: at once on this device, and for the other members by a settings update, which shows as a line in
 * the chat. A device that has no `encryption` yet sends nothing there until it has.
 * @param {Client} client
 * @param {{ setEncrypted(conversation: Conversation, isOn: boolean): Promise<unknown> } | undefined} encryption
 * @param {Conversation} conversation
 */
export async function turnOnEncryption(client, encryption, conversation) {
  const { exists, isGroup, settings } = conversation;
  // A direct conversation without messages has no settings yet. The client sets this one after its first message.
  const updates = (exists || isGroup) && !settings.encryption_on;
  await Promise.all([
    encryption ? encryption.setEncrypted(conversation, true) : client.encryptLater(conversation),
    updates && client.update(conversation, { settings: { encryption_on: true } }),
  ]);
}
