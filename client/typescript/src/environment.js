// What differs between a browser, React Native and Node, looked up once: nothing else in here asks for a global that may
// be missing. No DOM, no Buffer, no `crypto.subtle`, no `URL`.

/**
 * What of a WebSocket is used: the standard one of browsers, React Native and Node, or the package `ws`.
 * @typedef {object} WebSocketLike
 * @property {any} onopen
 * @property {any} onmessage
 * @property {any} onclose
 * @property {any} onerror
 * @property {number} [readyState]
 * @property {(data: string) => void} send
 * @property {(code?: number, reason?: string) => void} close
 */

/** @typedef {new (url: string, protocols: string[]) => WebSocketLike} WebSocketClass */

/**
 * What of `fetch` is used.
 * @typedef {(url: string, init: { method: string, headers?: Record<string, string>, body?: string,
 *   signal?: any }) => Promise<{ ok: boolean, status: number,
 *   headers: { get(name: string): string | null }, text(): Promise<string> }>} Fetch
 */

/** @typedef {(bytes: Uint8Array) => unknown} FillRandom fills the array with random bytes */

const globals = /** @type {{ WebSocket?: WebSocketClass, crypto?: { getRandomValues?: FillRandom },
 *   performance?: { now?: () => number }, fetch?: Fetch, navigator?: { product?: string },
 *   document?: unknown, localStorage?: import("./storage/storage.js").WebStorageLike | null,
 *   AbortController?: new () => { signal: unknown, abort(): void } }} */ (globalThis);

/** @returns {WebSocketClass | undefined} */
export function globalWebSocket() {
  return globals.WebSocket;
}

/** @returns {Fetch | null} */
export function globalFetch() {
  return globals.fetch ?? null;
}

/** `localStorage` on a web page that may use it. Node has that global too, but no `document`. */
export function pageStorage() {
  try {
    return globals.document ? globals.localStorage : undefined;
  } catch {
    // The browser denies it, as in a third-party frame.
    return undefined;
  }
}

export const isReactNative = () => globals.navigator?.product === "ReactNative";

export function abortController() {
  return globals.AbortController && new globals.AbortController();
}

/**
 * Ids must be unique, not secret: where there is no source of good randomness (React Native without a polyfill), any will do.
 * @type {FillRandom}
 */
export function fillRandom(bytes) {
  if (globals.crypto?.getRandomValues) return globals.crypto.getRandomValues(bytes);
  for (let i = 0; i < bytes.length; i++) bytes[i] = Math.floor(Math.random() * 256);
}

/** 128 bits that nobody can guess, in hex. Throws where there is no source of good randomness. */
export function newSecret(/** @type {FillRandom} */ random = fillRandom) {
  if (random === fillRandom && !globals.crypto?.getRandomValues) {
    throw new TypeError("crypto.getRandomValues is unavailable: pass the option `random`");
  }
  const bytes = new Uint8Array(16);
  random(bytes);
  return [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Milliseconds of a clock that nobody sets, where there is one: for durations only. */
export function monotonicMs() {
  return globals.performance?.now?.() ?? Date.now();
}

/** The address of the protocol's endpoint on a router that is given as `https://host`, `wss://host` or the whole of it. */
export function endpointOf(/** @type {string} */ url) {
  const socketUrl = url.replace(/^http/i, "ws").replace(/\/+$/, "");
  if (!/^wss?:\/\//i.test(socketUrl)) throw new TypeError(`not the address of a router: ${url}`);
  return /\/v1\/ws$/.test(socketUrl) ? socketUrl : `${socketUrl}/v1/ws`;
}

/** Bytes of a text in UTF-8, without encoding it. */
export function utf8Bytes(/** @type {string} */ text) {
  let bytes = text.length;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) continue;
    // A surrogate is half of four bytes.
    bytes += unit < 0x800 || (unit >= 0xd800 && unit < 0xe000) ? 1 : 2;
  }
  return bytes;
}

/** The longest beginning of a text that has at most so many bytes in UTF-8. */
export function cutToBytes(/** @type {string} */ text, /** @type {number} */ bytes) {
  let end = 0;
  for (const point of text) {
    if ((bytes -= utf8Bytes(point)) < 0) break;
    end += point.length;
  }
  return text.slice(0, end);
}
