/**
 * Ids of the users.
 * @param {string} text
 * @param {Map<string, unknown> | null} members user id → member, or `null` where they are not known
 * @param {(userId: string) => string} nameOf
 */
export function mentionsIn(text: string, members: Map<string, unknown> | null, nameOf: (userId: string) => string): string[];
/**
 * Whether another's message mentions this user, by name or with everybody.
 * @param {import("../protocol.js").Event} message
 * @param {string} userId
 */
export function mentionsUser({ mentions, mentions_all: all, sender_id: sender }: import("../protocol.js").Event, userId: string): boolean;
