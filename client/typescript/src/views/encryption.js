// Who can turn encryption on, and when the user must be asked to turn it off.

/** @import { Client, Conversation } from "../index.js" */

/**
 * Whether this device encrypts here, and the server refuses that. No message can be sent until encryption is turned on for all
 * members, or the user agrees to turn it off on this device.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function isEncryptionRefused(client, conversation) {
  if (conversation.acceptsCiphertext || conversation.hasStaleSettings || !client.isEncrypted(conversation))
    return false;
  return !client
    .outgoing(conversation)
    .some(
      ({ state, data }) => state !== "failed" && typeof data.change === "object" && data.change.settings?.encryption_on,
    );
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
  const { encryptionPolicy, isActive, isGroup, kind, settings } = conversation;
  // Encryption is for up to 500 members.
  if (!isActive || kind === "large_group" || encryptionPolicy === "never" || conversation.hasStaleSettings)
    return false;
  if (client.isEncrypted(conversation) && !isEncryptionRefused(client, conversation)) return false;
  // If encryption is on for the conversation, any member who turned it off on this device may turn it on again.
  return (
    settings.encryption_on === true || (!settings.locked && (!isGroup || conversation.mayAs(settings.who_changes)))
  );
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
  // A direct conversation without messages has no settings yet. The other user learns of the encryption from its first
  // message.
  const updates = (exists || isGroup) && !settings.encryption_on;
  await Promise.all([
    encryption ? encryption.setEncrypted(conversation, true) : client.encryptLater(conversation),
    updates && client.update(conversation, { settings: { encryption_on: true } }),
  ]);
}
