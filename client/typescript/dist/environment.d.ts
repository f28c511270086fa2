/** @returns {WebSocketClass | undefined} */
export function globalWebSocket(): WebSocketClass | undefined;
/** @returns {Fetch | null} */
export function globalFetch(): Fetch | null;
/** `localStorage` on a web page that may use it. Node has that global too, but no `document`. */
export function pageStorage(): import("./storage/storage.js").WebStorageLike | null | undefined;
export function abortController(): {
    signal: unknown;
    abort(): void;
} | undefined;
export function fillRandom(bytes: Uint8Array): unknown;
/** 128 bits that nobody can guess, in hex. Throws where there is no source of good randomness. */
export function newSecret(random?: FillRandom): string;
/** Milliseconds of a clock that nobody sets, where there is one: for durations only. */
export function monotonicMs(): number;
/** The address of the protocol's endpoint on a router that is given as `https://host`, `wss://host` or the whole of it. */
export function endpointOf(url: string): string;
/** Bytes of a text in UTF-8, without encoding it. */
export function utf8Bytes(text: string): number;
/** The longest beginning of a text that has at most so many bytes in UTF-8. */
export function cutToBytes(text: string, bytes: number): string;
export function isReactNative(): boolean;
/**
 * What of a WebSocket is used: the standard one of browsers, React Native and Node, or the package `ws`.
 */
export type WebSocketLike = {
    onopen: any;
    onmessage: any;
    onclose: any;
    onerror: any;
    readyState?: number | undefined;
    send: (data: string) => void;
    close: (code?: number, reason?: string) => void;
};
export type WebSocketClass = new (url: string, protocols: string[]) => WebSocketLike;
/**
 * What of `fetch` is used.
 */
export type Fetch = (url: string, init: {
    method: string;
    headers?: Record<string, string>;
    body?: string;
    signal?: any;
}) => Promise<{
    ok: boolean;
    status: number;
    headers: {
        get(name: string): string | null;
    };
    text(): Promise<string>;
}>;
/**
 * fills the array with random bytes
 */
export type FillRandom = (bytes: Uint8Array) => unknown;
