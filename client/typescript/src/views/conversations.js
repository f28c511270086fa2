// The list of conversations, the header of one, and the badge.

import { isEncryptionRefused, mayEncrypt } from "./encryption.js";
import { whyReadOnly } from "./read-only.js";
import { audienceRightOf } from "./rooms.js";
import { withBlock, withUsualTypes } from "./rows.js";
import { select } from "./view.js";

/** @typedef {import("../client/client.js").Client} Client */
/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("./view.js").ExpireAt} ExpireAt */
/** @typedef {ReturnType<typeof rowOf>} ConversationRow */
/** @typedef {ReturnType<typeof infoOf>} ConversationInfo */
/**
 * @typedef {object} ConversationList
 * @property {ConversationRow[]} items
 * @property {number} archivedCount
 * @property {number} [archivedUnread] what the archived conversations add to the badge
 * @property {boolean} isLoading
 */

/**
 * Pinned conversations first, then the most recent. Hidden ones are left out.
 * @param {Client} client
 * @param {{ archived?: boolean, type?: string, windowed?: boolean }} [options] with `windowed`, a row counts as on screen only
 *   while `client.screen.show` reports it
 * @returns {import("./view.js").View<ConversationList>}
 */
export function listView(client, { archived = false, type, windowed = false } = {}) {
  const isListed = (/** @type {Conversation} */ it) => {
    const outgoing = client.outgoing(it);
    if (!it.isHidden) return it.exists || it.notified.length > 0 || it.kept.draft || outgoing.length > 0;
    // A hidden conversation reappears if the user has written in it since.
    return outgoing.some(({ type, afterSeq = Infinity, state }) => {
      return type === "dm:send" && (state !== "failed" || it.awaitsFirstMessage) && afterSeq >= it.kept.hidden_seq;
    });
  };
  return select(client, (expireAt) => {
    const all = client.list().filter((it) => isListed(it) && hasType(it, type));
    const inArchive = all.filter((it) => it.kept.archived);
    const read = () => all.filter((it) => it.kept.archived === archived).map((it) => rowOf(client, it, expireAt));
    const rows = windowed ? client.screen.peek(read) : read();
    return {
      items: [...rows.filter((it) => it.isPinned), ...rows.filter((it) => !it.isPinned)],
      archivedCount: inArchive.length,
      archivedUnread: badgeOf(client, inArchive, expireAt),
      isLoading: rows.length === 0 && !client.isSynced && !client.stoppedBy,
    };
  });
}

/**
 * `null` while the conversation is unknown, and once it is deleted.
 * @param {Client} client
 * @param {string} id
 * @returns {import("./view.js").View<ConversationInfo | null>}
 */
export function conversationView(client, id) {
  return select(
    client,
    (expireAt) => {
      const conversation = client.conversation(id);
      return conversation && infoOf(client, conversation, expireAt);
    },
    (isWatched) => {
      const conversation = client.conversation(id);
      if (isWatched && conversation) client.watchSettings(conversation);
    },
  );
}

/**
 * The unread messages of one conversation, or of all as `client.badge` counts them.
 * @param {Client} client
 * @param {string} [id]
 * @param {{ type?: string }} [options] without `id`, only conversations of this type count
 */
export function unreadView(client, id, { type } = {}) {
  return select(client, (expireAt) => {
    if (id !== undefined) return client.conversation(id)?.unreadVisible ?? 0;
    return badgeOf(
      client,
      client.list().filter((it) => hasType(it, type)),
      expireAt,
    );
  });
}

/** Whether the conversation has this type. `undefined` matches every conversation. */
export const hasType = (/** @type {Conversation} */ { settings }, /** @type {string | undefined} */ type) =>
  type === undefined || settings.type === type;

/**
 * @param {Client} client
 * @param {Conversation[]} conversations
 * @param {ExpireAt} expireAt
 */
function badgeOf(client, conversations, expireAt) {
  const nowMs = client.clock.now();
  return conversations.reduce((sum, it) => sum + (isMuted(client, it, expireAt) ? 0 : it.badgeAt(nowMs)), 0);
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ExpireAt} expireAt
 */
function isMuted({ clock }, conversation, expireAt) {
  if (!conversation.isMutedAt(clock.now())) return false;
  expireAt(clock.onDevice(conversation.kept.muted_until_ms));
  return true;
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @returns {{ title: string | undefined, subtitle?: string, isTitleLoading?: boolean }}
 */
function titlesOf(client, conversation) {
  const { id, isGroup, isMember, name, peerId, settings } = conversation;
  const peerName = peerId === null ? undefined : client.profileOf(peerId)?.name;
  const subject = (!isGroup && settings.title) || undefined;
  const title = name ?? subject ?? peerName ?? client.push?.titleOf(id);
  // Until its row arrives, a conversation that is known from one event has neither a peer nor a name.
  const isPending =
    peerId === null ? isMember && client.state !== "offline" && !client.isCaughtUp : client.isNameLoading(peerId);
  return { title, subtitle: subject && peerName, isTitleLoading: title === undefined && isPending };
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ExpireAt} expireAt
 */
function headOf(client, conversation, expireAt) {
  const { id, kind, isGroup, isNotes, peerId, kept, settings } = conversation;
  const peer = peerId === null ? undefined : client.profileOf(peerId);
  /** @type {{ notify?: import("../model/conversation.js").NotifyChoice }} which messages notify, unless it is muted */
  const choice = { notify: conversation.notify };
  return {
    ...{ id, conversation, kind, isGroup, isNotes, peerId },
    ...titlesOf(client, conversation),
    avatarUrl: settings.picture_url || peer?.avatar_url,
    type: settings.type,
    isMuted: isMuted(client, conversation, expireAt),
    ...choice,
    isPinned: kept.pinned,
    isArchived: kept.archived,
  };
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ExpireAt} expireAt
 */
function rowOf(client, conversation, expireAt) {
  const { id, goneSeq, isMember, kept, log, newestNo, peerId, summary } = conversation;
  const preview = client.preview(conversation);
  /** @type {{ hasFailures?: boolean }} whether something in it was refused, and waits for `retry` or `discard` */
  const failures = { hasFailures: client.outgoing(conversation).some((it) => it.state === "failed") };
  /** @type {{ isPreviewLoading?: boolean }} whether it has messages, of which none is known yet */
  const loading = {
    isPreviewLoading: !preview && isMember && !summary && !log.last && newestNo > 0 && log.knownSeq > goneSeq,
  };
  return {
    ...headOf(client, conversation, expireAt),
    ...failures,
    ...loading,
    preview: preview?.type === "message" ? withBlock(withUsualTypes(preview), client, conversation) : preview,
    atMs: preview?.atMs ?? conversation.lastAtMs,
    unread: conversation.unreadVisible,
    mentions: conversation.unreadMentions,
    isMarkedUnread: kept.marked_unread,
    draft: kept.draft,
    typing: client.typing.in(id),
    isOnline: peerId !== null && client.presence.of(peerId)?.online === true,
  };
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ExpireAt} expireAt
 */
function infoOf(client, conversation, expireAt) {
  const { exists, isMember, role, memberCount, settings, slowModeS, peerId } = conversation;
  const readOnly = whyReadOnly(client, conversation);
  // Encryption is separate from `readOnly`, because an app that passes `ciphertext` can still write. The fields are
  // optional for apps that build this type themselves.
  /**
   * @type {{ isEncrypted?: boolean, needsEncryption?: boolean, mayEncrypt?: boolean, isEncryptionRefused?: boolean,
   *   mayOnlyRead?: boolean, appData?: import("../protocol.js").Custom }}
   */
  const optional = {
    isEncrypted: client.isEncrypted(conversation),
    needsEncryption: client.needsEncryption(conversation),
    mayEncrypt: readOnly !== "blocked" && readOnly !== "merged" && mayEncrypt(client, conversation),
    isEncryptionRefused: isEncryptionRefused(client, conversation),
    mayOnlyRead: audienceRightOf(client, conversation) === "read",
    appData: settings.app_data,
  };
  const mayEdit = conversation.isGroup ? conversation.mayAs(settings.who_changes) : conversation.isActive;
  /** @type {{ pin?: boolean, setTimer?: boolean }} */
  const optionalRights = { pin: mayEdit, setTimer: mayEdit && !settings.locked && !settings.keeps_record };
  return {
    ...headOf(client, conversation, expireAt),
    ...{ exists, isMember, role, memberCount, settings, slowModeS },
    isBlocked: peerId !== null && client.blocks.has(peerId),
    readOnly,
    ...optional,
    may: {
      write: readOnly === null,
      add: conversation.mayAs(settings.who_adds),
      change: mayEdit && !settings.locked,
      ...optionalRights,
      mentionAll: conversation.mayAs(settings.who_mentions_all),
      moderate: conversation.mayAs("admin"),
    },
  };
}
