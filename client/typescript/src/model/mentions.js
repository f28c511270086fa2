// Whom a text mentions: members whose name stands in it after an `@`. Pure.

import { findMentions } from "../text/mentions.js";

/**
 * Ids of the users.
 * @param {string} text
 * @param {Map<string, unknown> | null} members user id → member, or `null` where they are not known
 * @param {(userId: string) => string} nameOf
 */
export function mentionsIn(text, members, nameOf) {
  const people = [...(members?.keys() ?? [])].map((userId) => ({ userId, name: nameOf(userId) }));
  return findMentions(text, people).mentions ?? [];
}

/**
 * Whether another's message mentions this user, by name or with everybody.
 * @param {import("../protocol.js").Event} message
 * @param {string} userId
 */
export function mentionsUser({ mentions, mentions_all: all, sender_id: sender }, userId) {
  return sender !== userId && Boolean(all || mentions?.includes(userId));
}
