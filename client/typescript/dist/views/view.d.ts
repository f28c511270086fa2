/**
 * @template T
 * @param {Client} client
 * @param {(expireAt: ExpireAt) => T} compute
 * @param {(isWatched: boolean) => void} [effect] runs after each change while there are subscribers, and after the last
 * @returns {View<T>}
 */
export function select<T>(client: Client, compute: (expireAt: ExpireAt) => T, effect?: (isWatched: boolean) => void): View<T>;
export type Client = import("../client/client.js").Client;
/**
 * says that the value changes at this time, without any event
 */
export type ExpireAt = (atMs: number) => void;
export type View<T> = {
    /**
     * the listener is called when there is a new snapshot
     */
    subscribe: (listener: () => void) => () => void;
    getSnapshot: () => T;
    /**
     * computes it again, after a change outside the client
     */
    refresh: () => void;
};
