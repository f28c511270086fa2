// What is open stands in the address, so that a reload, a link and the back button work. Pure.

const ROUTE =
  /^#\/([0-9A-Z]{26})(?:\/(details|pins)|\/thread\/([0-9A-Z]{26})|\/at\/([1-9]\d{0,14})|\/join\/([\w-]*))?$/;

/**
 * @param {string} hash
 * @returns {ChatPlace}
 */
export function routeOf(hash) {
  const [, id, panel, messageId, seq, code] = ROUTE.exec(hash) ?? [];
  if (!id) return {};
  if (panel === "details" || panel === "pins") return { id, view: panel };
  if (messageId) return { id, view: "thread", messageId };
  if (seq) return { id, view: "at", seq: Number(seq) };
  return code === undefined ? { id } : { id, view: "join", code };
}

export function hashOf(/** @type {ChatPlace} */ { id, view, messageId, seq, code }) {
  return id ? ["#", id, view, messageId ?? seq ?? code].filter((it) => it !== undefined).join("/") : "";
}
