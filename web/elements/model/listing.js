// Which conversations the list shows, and in which order. Pure.

export const isMuted = (/** @type {Conversation} */ { kept }, nowMs = Date.now()) => kept.muted_until_ms > nowMs;

/**
 * Pinned ones come first; otherwise the order stays.
 * @param {Conversation[]} conversations
 */
export function shelves(conversations) {
  const listed = conversations
    .filter((it) => !it.isHidden)
    .sort((a, b) => Number(b.kept.pinned) - Number(a.kept.pinned));
  return { inbox: listed.filter((it) => !it.kept.archived), archive: listed.filter((it) => it.kept.archived) };
}
