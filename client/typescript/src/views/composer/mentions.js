// Supplies a group's members to the mention rules of `tertulia-client/text`.

import { APP_ID } from "../../model/ids.js";
import { findMentions, suggestMentions } from "../../text/index.js";

/** @import { Client, Content, Conversation, MessageItem } from "../../index.js" */
/** @typedef {{ picked: string[], markup: boolean }} MentionOptions */
/** @typedef {Pick<Content, "mentions" | "mentions_all">} Mentions */

/** A sign with the word after it, which may be the start of a longer name. */
const TYPED = /[@＠][\p{L}\p{M}\p{N}]+/gu;

/**
 * @param {Client} client
 * @param {Conversation} group
 * @param {string[]} [picked] may be members that are not loaded
 * @returns {import("./types.js").Suggestion[]}
 */
function mentionable(client, group, picked = []) {
  const people = [...new Set([...picked, ...membersOf(group)])].map((userId) => {
    const profile = client.profileOf(userId);
    return { userId, name: profile?.name ?? userId, avatarUrl: profile?.avatar_url };
  });
  const mayMentionAll = group.mayAs(group.settings.who_mentions_all);
  return mayMentionAll ? [...people, { userId: null, name: "all", avatarUrl: undefined }] : people;
}

/** Recent senders stand in for members that are not loaded: after an offline start, and in a large group. */
function membersOf(/** @type {Conversation} */ { isGroup, members, hasMoreMembers, log }) {
  if (!isGroup) return [];
  const senders = members && !hasMoreMembers ? [] : log.events.map((event) => event.sender_id);
  return [...(members?.keys() ?? []), ...senders.filter((id) => id !== APP_ID)];
}

/**
 * @param {Client} client
 * @param {Conversation} group
 * @param {string} typed
 */
export function suggestionsFor(client, group, typed) {
  const others = mentionable(client, group).filter(({ userId }) => userId !== client.userId);
  return suggestMentions(others, typed);
}

/**
 * "@Ana María" does not mention Ana. Of members with the same name, it means those that the user has picked.
 * @param {Client} client
 * @param {Conversation} group
 * @param {string} text
 * @param {MentionOptions} options
 * @returns {Mentions}
 */
export function mentionsOf(client, group, text, options) {
  if (!/[@＠]/.test(text)) return {};
  return findMentions(text, mentionable(client, group, options.picked), { ...options, sender: client.userId });
}

/**
 * Somebody who has changed their name stays mentioned while the text has a name that is nobody's any more.
 * @param {Client} client
 * @param {Conversation} group
 * @param {MessageItem} message
 * @param {string} text
 * @param {MentionOptions} options
 * @returns {Mentions}
 */
export function mentionsAfterEdit(client, group, { text: before = "", event }, text, options) {
  const [found, foundBefore] = [text, before].map((it) => mentionsOf(client, group, it, options));
  const renamed = (event?.mentions ?? []).filter((id) => !foundBefore.mentions?.includes(id));
  const names = ["all", ...(foundBefore.mentions ?? []).map((id) => client.nameOf(id) ?? id)];
  const isFormerName = (/** @type {string} */ typed) =>
    !names.some((name) => name.toLowerCase().startsWith(typed.slice(1).toLowerCase()));
  const kept = new Set(text.match(TYPED));
  if (renamed.length === 0 || !before.match(TYPED)?.some((it) => kept.has(it) && isFormerName(it))) return found;
  return { ...found, mentions: [...new Set([...(found.mentions ?? []), ...renamed])] };
}
