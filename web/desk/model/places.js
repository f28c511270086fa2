// The desk's addresses: `#/screen/id?query`. Pure.

/** @typedef {{ screen: string, id: string, query: URLSearchParams }} Place */

/** @returns {Place} */
export function placeOf(/** @type {string} */ hash) {
  const [, screen = "", id = "", query = ""] = /^#\/(\w+)(?:\/([^?]*))?(?:\?(.*))?$/.exec(hash) ?? [];
  try {
    return { screen, id: decodeURIComponent(id), query: new URLSearchParams(query) };
  } catch {
    return { screen, id: "", query: new URLSearchParams() };
  }
}

export function hrefOf(/** @type {string} */ screen, id = "", /** @type {Record<string, string>} */ query = {}) {
  const given = new URLSearchParams(Object.entries(query).filter(([, value]) => value));
  return `#/${screen}${id && `/${encodeURIComponent(id)}`}${given.size ? `?${given}` : ""}`;
}
