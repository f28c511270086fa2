// Whom a text mentions: members whose name stands in it after an `@`. Pure.

const MENTIONS_MAX = 50;
/** What may not follow a name: then it is the beginning of another. */
const WORD = /[\p{L}\p{N}_-]/u;

/**
 * Ids of the users.
 * @param {string} text
 * @param {Map<string, unknown> | null} members user id → member, or `null` where they are not known
 * @param {(userId: string) => string} nameOf
 */
export function mentionsIn(text, members, nameOf) {
  if (!members || !text.includes("@")) return [];
  const mentioned = [...members.keys()].filter((id) => mentions(text, nameOf(id)));
  return mentioned.slice(0, MENTIONS_MAX);
}

/**
 * @param {string} text
 * @param {string} name
 */
function mentions(text, name) {
  const [lowered, wanted] = [text.toLowerCase(), `@${name.toLowerCase()}`];
  for (let at = lowered.indexOf(wanted); at >= 0; at = lowered.indexOf(wanted, at + 1)) {
    const next = lowered.slice(at + wanted.length);
    if (!next || !WORD.test([...next][0])) return true;
  }
  return false;
}

/**
 * Whether another's message mentions this user, by name or with everybody.
 * @param {import("../protocol.js").Event} message
 * @param {string} userId
 */
export function mentionsUser({ mentions, mentions_all: all, sender_id: sender }, userId) {
  return sender !== userId && Boolean(all || mentions?.includes(userId));
}
