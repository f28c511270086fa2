// What a menu offers for a message and for a conversation. The server enforces its own rules; these hide what it would refuse.

import { readersOf } from "../model/progress.js";
import { rangesOver } from "../model/unreadable.js";
import { isVote } from "../model/revise.js";
import { deleteAnswer } from "./answers.js";
import { typeOf } from "./content.js";
import { isEncryptionRefused } from "./encryption.js";
import { isGuest } from "./people.js";
import { placeOf } from "./places.js";
import { CLOSING, pollFormOf } from "./polls/format.js";
import { audienceRightOf } from "./rooms.js";
import { whereIs } from "./unsent.js";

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
 * @param {MessageItem & { poll?: import("./polls/index.js").Poll }} message
 * @param {ContentRules & { canWrite?: boolean }} [options] `canWrite` tells whether the screen has a composer that can send here
 */
export function messageActions(client, chat, message, options = {}) {
  const { conversation, may, isMember, readOnly } = chat;
  const { canWrite = !readOnly && !chat.needsEncryption && !chat.isEncryptionRefused } = options;
  const { event, mine, isDeleted, isEncrypted, decryptState, answer } = message;
  const isSent = event !== null && !isDeleted;
  const { outgoing } = whereIs(client, conversation, message);
  // A message that is held for moderation is already on the server, so it cannot be changed like an unsent one.
  const isUnsent = outgoing !== undefined && outgoing.reason?.moderation?.kind !== "held";
  // A custom message type does not show its text, and its data means nothing in another chat.
  const isPlain = !isDeleted && !typeOf(options, message);
  const isReadable = !isEncrypted || decryptState === "decrypted";
  // The edit of an encrypted message is encrypted too.
  const isEditable = isPlain && !answer && isReadable && (!isEncrypted || conversation.acceptsCiphertext);
  const isChangeable = isUnsent || (isSent && !event.locked && !conversation.settings.keeps_record);
  const vote = mayVote(chat, message);
  const hasUnlistedVoters = message.poll?.listsVoters === false && message.poll.voterCount > 0;
  const hasAccount = !client.rooms?.isVisitor;
  const isOthers = isSent && hasAccount && !mine && !message.fromApp;
  const senderRole = conversation.members?.get(message.sender)?.role ?? "member";
  /**
   * @type {{ block?: boolean, ban?: boolean }} A room's audience has no member list, so a message's menu offers these.
   */
  const aboutSender = conversation.isRoom
    ? { block: isOthers, ban: isOthers && may.moderate && senderRole === "member" }
    : {};
  /** @type {{ regenerate?: boolean }} Only for completed answers. The others have a Retry button. */
  const ofAnswer = answer
    ? {
        regenerate:
          isSent &&
          canWrite &&
          !conversation.isInAudience &&
          answer.status === "done" &&
          !answer.isReplaced &&
          !answer.requestedAtMs,
      }
    : {};
  // Forwarding copies one message, with all of its files and without its parts.
  const isOneText = !answer || (answer.messages.length === 1 && Boolean(message.text) && !event?.attachments?.length);
  return {
    reply: isSent && canWrite,
    react: isSent && mayReact(chat),
    vote,
    closePoll: vote && (mine || may.moderate),
    copy: isPlain && Boolean(message.text),
    // A copy of a poll would have none of its votes.
    forward: isSent && isMember && hasAccount && isPlain && isReadable && isOneText && !pollFormOf(message),
    whoReacted: isSent && isMember && (message.reactions.length > 0 || hasUnlistedVoters),
    pin: isSent && (may.pin ?? may.change),
    edit: isChangeable && canWrite && mine && isEditable && message.text !== undefined && !hasForm(message),
    delete: isUnsent || (isChangeable && (mine ? conversation.isActive : may.moderate)),
    report: isOthers,
    ...aboutSender,
    ...ofAnswer,
  };
}

/**
 * Deletes a message for everybody, whether it is sent or not. For an answer, it deletes all of its messages.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 */
export async function deleteMessage(client, conversation, message) {
  const { event, outgoing } = whereIs(client, conversation, message);
  if (message.answer) await deleteAnswer(client, conversation, message.answer);
  else if (event) await client.erase(conversation, event);
  else if (outgoing) await client.withdraw(outgoing);
}

/** Whether a message that has `unreadableBy` offers "Send again". Only the user may choose that. */
export const maySendAgain = (
  /** @type {Pick<ConversationInfo, "readOnly" | "isEncrypted" | "isEncryptionRefused">} */ chat,
) => !chat.readOnly && chat.isEncrypted === true && !chat.isEncryptionRefused;

/** Those who may not write in a group can still react, unless they are an audience that may only read. */
export const mayReact = (/** @type {Pick<ConversationInfo, "readOnly" | "mayOnlyRead">} */ { readOnly, mayOnlyRead }) =>
  !readOnly || (readOnly === "role" && !mayOnlyRead);

/**
 * @param {Pick<ConversationInfo, "readOnly" | "mayOnlyRead">} chat
 * @param {MessageItem & { poll?: import("./polls/index.js").Poll }} message
 */
export const mayVote = (chat, { event, poll }) => event !== null && poll?.isClosed === false && mayReact(chat);

const hasForm = (/** @type {MessageItem} */ message) => Boolean(pollFormOf(message) ?? placeOf(message));

/** What an app can take out of the composer. */
export const COMPOSER_FEATURES = /** @type {const} */ (["files", "voice", "emoji", "polls", "places"]);
/** @typedef {(typeof COMPOSER_FEATURES)[number]} ComposerFeature */

/**
 * What the composer offers besides text.
 * @param {Client} client
 * @param {Pick<ConversationInfo, "isGroup">} chat
 * @param {readonly string[]} [without] what the app has turned off
 * @returns {Record<ComposerFeature, boolean>}
 */
export function composerOffers(client, { isGroup }, without = []) {
  const isOn = (/** @type {ComposerFeature} */ feature) => !without.includes(feature);
  return {
    files: isOn("files") && Boolean(client.files),
    voice: isOn("voice") && Boolean(client.files),
    emoji: isOn("emoji"),
    polls: isOn("polls") && isGroup,
    places: isOn("places"),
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
  const mayWrite = to.isActive && audienceRightOf(client, to) === "write";
  return fits && mayWrite && !client.needsEncryption(to) && !isEncryptionRefused(client, to);
}

/**
 * The members who have read one of the user's messages in a group.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 */
export function readBy(client, { members, kept }, { mine, event, unreadableBy = [] }) {
  if (!mine || !event || !members) return [];
  const unable = [...unreadableBy, ...rangesOver(kept, event).map((it) => it.reader_id)];
  return readersOf(event, members, client.userId).filter((it) => !unable.includes(it));
}

/**
 * @param {MessageItem} message
 * @param {string} emoji
 */
export const hasReacted = ({ reactions }, emoji) => reactions.some((it) => it.emoji === emoji && it.mine);

/**
 * The reactions to offer in a conversation; `undefined` for any emoji.
 * @param {Pick<Conversation, "settings">} conversation
 * @param {string[]} [ofApp] the app's own choice, for conversations without a list
 */
export const reactionChoices = ({ settings }, ofApp) =>
  settings.reactions === "listed" ? (settings.reaction_list ?? []) : ofApp;

/**
 * Which of a person's reactions the user can take away with `client.removeReaction`. Votes are not offered.
 * @param {Pick<ConversationInfo, "may">} chat
 * @param {import("../index.js").Event} message
 * @param {string[]} emojis
 */
export function removableReactions({ may }, { poll }, emojis) {
  if (!may.moderate) return [];
  return emojis.filter((it) => !poll || !(isVote(it) || it === CLOSING));
}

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
  const { exists, isGroup, isActive, isMember, isNotes, peerId, log, isInAudience, isOnlyWatched, follows } =
    conversation;
  /** @type {{ unfollow?: boolean }} */
  const ofRoom = follows && client.rooms ? { unfollow: true } : {};
  /** @type {{ markRead?: boolean }} */
  const ofUnread = conversation.unreadVisible > 0 || conversation.kept.marked_unread ? { markRead: true } : {};
  return {
    ...ofUnread,
    markUnread: conversation.unreadVisible === 0,
    clear: exists && log.knownSeq > conversation.goneSeq,
    leave: isGroup && isActive && !isInAudience,
    remove: isGroup && !isMember && !isOnlyWatched,
    block: peerId !== null && !isNotes,
    report: !isNotes && !client.rooms?.isVisitor,
    ...ofRoom,
  };
}

/**
 * The menu's "Mark as read". It also passes messages that the user has not seen, and starts their timers.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export async function markAsRead(client, conversation) {
  client.reading.markAll(conversation);
  if (conversation.kept.marked_unread) await client.keep(conversation, { marked_unread: false });
}

const ROLES = /** @type {const} */ ([
  { role: "owner", label: "makeOwner" },
  { role: "admin", label: "makeAdmin" },
  { role: "member", label: "makeMember" },
]);

/**
 * The roles that the user can give to a member, each with the key of its text. A group that the app owns cannot get a
 * new owner, and a guest cannot be promoted.
 * @param {Conversation} group
 * @param {import("../protocol.js").Role | undefined} present
 * @param {{ client: Client, userId: string }} [member]
 */
export function roleChoices(group, present, member) {
  if (!group.mayAs("owner")) return [];
  const highest =
    member && isGuest(member.client, group, member.userId) ? ROLES.findIndex((it) => it.role === present) : 0;
  return ROLES.slice(highest).filter(({ role }) => role !== present && !(role === "owner" && group.settings.app_owned));
}

/**
 * Whether the user can open a group to its team, which then finds it by browsing, or close it again.
 * @param {Client} client
 * @param {Pick<ConversationInfo, "conversation" | "may">} chat
 */
export const mayOpenGroup = ({ features, user }, { conversation, may }) =>
  features.browsesGroups &&
  conversation.isGroup &&
  conversation.settings.team === user.team &&
  conversation.mayAs("admin") &&
  may.change;

/** @param {{ locked?: boolean }} ban */
export const mayLiftBan = ({ locked }) => !locked;

/**
 * The key of the text that tells a member who leaves how to come back.
 * @param {Client} client
 * @param {Conversation} group
 */
export function leaveHintOf({ features, user }, { settings, memberCount }) {
  const staysOpen = settings.open && (settings.app_owned || (memberCount ?? 0) > 1);
  return staysOpen && features.browsesGroups && settings.team === user.team ? "leaveOpenHint" : "leaveHint";
}

/**
 * Takes a group that the user is no longer in off the list, with its messages, on all of the user's devices.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export async function removeConversation(client, conversation) {
  const seq = conversation.log.knownSeq;
  await client.keep(conversation, { hidden_seq: seq, cleared_seq: seq });
}

/** The values of `notify` that a menu offers. Each is a key of the texts' section `notifyChoices`. */
export const NOTIFY_CHOICES = /** @type {const} */ (["all", "mentions", "nothing"]);

/**
 * The value of `muted_until_ms` for one of `MUTE_SECONDS`.
 * @param {number} seconds
 * @param {Client} [client] for the server's time. Without it, a device with a wrong clock mutes for the wrong time
 */
export const mutedUntilMs = (seconds, client) => Math.min(FOR_EVER_MS, (client?.clock ?? Date).now() + seconds * 1000);
