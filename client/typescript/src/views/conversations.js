// The list of conversations, the header of one, and the badge.

import { select } from "./view.js";

/** @typedef {import("../client/client.js").Client} Client */
/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("./view.js").ExpireAt} ExpireAt */
/** @typedef {ReturnType<typeof rowOf>} ConversationRow */
/** @typedef {ReturnType<typeof infoOf>} ConversationInfo */
/** @typedef {{ items: ConversationRow[], archivedCount: number, isLoading: boolean }} ConversationList */

/**
 * Pinned conversations first, then the most recent. Hidden ones are left out.
 * @param {Client} client
 * @param {{ archived?: boolean, type?: string }} [options]
 * @returns {import("./view.js").View<ConversationList>}
 */
export function listView(client, { archived = false, type } = {}) {
  const isBegun = (/** @type {Conversation} */ it) =>
    it.exists || it.notified.length > 0 || it.kept.draft || client.outgoing(it).length > 0;
  return select(client, (expireAt) => {
    const all = client
      .list()
      .filter((it) => isBegun(it) && !it.isHidden && (type === undefined || it.settings.type === type));
    const rows = all.filter((it) => it.kept.archived === archived).map((it) => rowOf(client, it, expireAt));
    return {
      items: [...rows.filter((it) => it.isPinned), ...rows.filter((it) => !it.isPinned)],
      archivedCount: all.filter((it) => it.kept.archived).length,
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
 * The unread messages of one conversation, or of all that are not muted.
 * @param {Client} client
 * @param {string} [id]
 */
export function unreadView(client, id) {
  return select(client, (expireAt) => {
    if (id !== undefined) return client.conversation(id)?.unreadVisible ?? 0;
    return client.list().reduce((sum, it) => sum + (isMuted(it, expireAt) ? 0 : it.unreadVisible), 0);
  });
}

function isMuted(/** @type {Conversation} */ { kept }, /** @type {ExpireAt} */ expireAt) {
  if (kept.muted_until_ms <= Date.now()) return false;
  expireAt(kept.muted_until_ms);
  return true;
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ExpireAt} expireAt
 */
function headOf(client, conversation, expireAt) {
  const { id, kind, isGroup, isNotes, peerId, kept, settings } = conversation;
  const peer = peerId === null ? undefined : client.profileOf(peerId);
  return {
    ...{ id, conversation, kind, isGroup, isNotes, peerId },
    title: conversation.name ?? peer?.name,
    avatarUrl: settings.picture_url || peer?.avatar_url,
    type: settings.type,
    isMuted: isMuted(conversation, expireAt),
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
  const { id, kept, peerId } = conversation;
  const preview = client.preview(conversation);
  return {
    ...headOf(client, conversation, expireAt),
    preview,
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
  // Apart from `readOnly`, because an app that passes `ciphertext` can still write. Optional for apps that build this type themselves.
  /** @type {{ needsEncryption?: boolean }} */
  const encryption = { needsEncryption: client.needsEncryption(conversation) };
  return {
    ...headOf(client, conversation, expireAt),
    ...{ exists, isMember, role, memberCount, settings, slowModeS },
    isBlocked: peerId !== null && client.blocks.has(peerId),
    readOnly,
    ...encryption,
    may: {
      write: readOnly === null,
      add: conversation.mayAs(settings.who_adds),
      change: conversation.isGroup ? conversation.mayAs(settings.who_changes) : conversation.isActive,
      mentionAll: conversation.mayAs(settings.who_mentions_all),
      moderate: conversation.mayAs("admin"),
    },
  };
}

/**
 * The server decides. This only keeps an app from offering what would be refused.
 * @param {Client} client
 * @param {Conversation} conversation
 * @returns {"left" | "closed" | "merged" | "blocked" | "not_opened" | "role" | null}
 */
function whyReadOnly(client, conversation) {
  const { exists, isGroup, isMember, peerId, role, settings } = conversation;
  if (!isMember) return "left";
  if (settings.closed) return "closed";
  if (settings.continued_in) return "merged";
  if (peerId && client.blocks.has(peerId)) return "blocked";
  if (peerId && !exists && !client.features.opensDirect) return "not_opened";
  return isGroup && role !== null && !conversation.mayAs(settings.who_writes) ? "role" : null;
}
