// What a menu offers for a message and for a conversation. The server enforces its own rules; these hide what it would refuse.

import { readersOf } from "../model/progress.js";
import { typeOf } from "./content.js";

/** @import { Client, Conversation, MessageItem } from "../index.js" */
/** @import { ContentRules } from "./content.js" */
/** @import { ConversationInfo } from "./conversations.js" */

/** The end of the year 9999. */
const FOR_EVER_MS = 253_402_300_799_000;
/** The choices for muting a conversation. */
export const MUTE_SECONDS = [3_600, 28_800, 604_800, Infinity];

/**
 * Which actions a message allows.
 * @param {Client} client
 * @param {ConversationInfo} chat
 * @param {MessageItem} message
 * @param {ContentRules & { canWrite?: boolean }} [options] `canWrite` tells whether the screen has a composer that can send here
 */
export function messageActions(client, chat, message, options = {}) {
  const { conversation, may, isMember, readOnly } = chat;
  const { canWrite = !readOnly && !chat.needsEncryption } = options;
  const { event, mine, isDeleted, isEncrypted, decryptState } = message;
  const isSent = event !== null && !isDeleted;
  // A custom message type does not show its text, and its data means nothing in another chat.
  const isPlain = !isDeleted && !typeOf(options, message);
  const isReadable = !isEncrypted || decryptState === "decrypted";
  return {
    reply: isSent && canWrite,
    react: isSent && (!readOnly || readOnly === "role"),
    copy: isPlain && Boolean(message.text),
    forward: isSent && isPlain && isReadable,
    whoReacted: isSent && isMember && client.features.hasAppRules && message.reactions.length > 0,
    pin: isSent && (may.pin ?? may.change),
    edit: isSent && canWrite && mine && isPlain && isReadable && message.text !== undefined,
    delete: isSent && (mine ? conversation.isActive : may.moderate),
    report: isSent && !mine && !message.fromApp,
  };
}

/**
 * Whether a message can be forwarded to a conversation. Files are not uploaded again, so they stay as encrypted or as plain as
 * they are.
 * @param {Client} client
 * @param {MessageItem} message
 * @param {Conversation} to
 */
export function mayForward(client, message, to) {
  const fits = message.attachments.length === 0 || client.isEncrypted(to) === message.isEncrypted;
  return fits && to.isActive && !client.needsEncryption(to);
}

/**
 * The members who have read one of the user's messages in a group.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 */
export function readBy(client, { members }, { mine, event }) {
  return mine && event && members ? readersOf(event, members, client.userId) : [];
}

/**
 * @param {MessageItem} message
 * @param {string} emoji
 */
export const hasReacted = ({ reactions }, emoji) => reactions.some((it) => it.emoji === emoji && it.mine);

/**
 * Adds a reaction, or takes back the user's own.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 * @param {string} emoji
 */
export async function toggleReaction(client, conversation, message, emoji) {
  if (message.event)
    await client.react(conversation, message.event, emoji, hasReacted(message, emoji) ? "remove" : "add");
}

/**
 * Which actions a conversation allows, besides pinning, muting and archiving.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function conversationActions(client, conversation) {
  const { exists, isGroup, isActive, isNotes, peerId, log } = conversation;
  return {
    markUnread: conversation.unreadVisible === 0,
    clear: exists && client.features.hasAppRules && log.knownSeq > conversation.goneSeq,
    leave: isGroup && isActive,
    block: peerId !== null && !isNotes,
    report: !isNotes,
  };
}

/** The value of `muted_until_ms` for one of `MUTE_SECONDS`. */
export const mutedUntilMs = (/** @type {number} */ seconds) => Math.min(FOR_EVER_MS, Date.now() + seconds * 1000);
