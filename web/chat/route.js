// What is open stands in the address, so that a reload, a link and the back button work. Pure.

/**
 * A place in a conversation.
 * @typedef {{ kind: "details" } | { kind: "pins" } | { kind: "thread", id: string } | { kind: "at", seq: number }
 *   | { kind: "join", code: string }} Place
 */

const ROUTE =
  /^#\/([0-9A-Z]{26})(?:\/(details|pins)|\/thread\/([0-9A-Z]{26})|\/at\/([1-9]\d{0,14})|\/join\/([\w-]*))?$/;

/**
 * @param {string} hash
 * @returns {{ id: string, place?: Place } | null}
 */
export function routeOf(hash) {
  const [, id, panel, thread, seq, code] = ROUTE.exec(hash) ?? [];
  if (!id) return null;
  if (panel === "details" || panel === "pins") return { id, place: { kind: panel } };
  if (thread) return { id, place: { kind: "thread", id: thread } };
  if (seq) return { id, place: { kind: "at", seq: Number(seq) } };
  return code === undefined ? { id } : { id, place: { kind: "join", code } };
}

/**
 * @param {string | undefined} id of a conversation
 * @param {Place} [place]
 */
export function hashOf(id, place) {
  return id ? ["#", id, ...Object.values(place ?? {})].join("/") : "";
}
