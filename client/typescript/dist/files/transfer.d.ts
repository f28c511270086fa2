/**
 * Rejects as soon as the signal is aborted, whatever the work does.
 * @template T
 * @param {Promise<T>} work
 * @param {Cancellation} [signal]
 * @returns {Promise<T>}
 */
export function unlessAborted<T>(work: Promise<T>, signal?: Cancellation): Promise<T>;
export function pause(ms: number, signal: Cancellation): Promise<void>;
/**
 * Runs a transfer, and aborts it when it is cancelled or makes no progress.
 * @template T
 * @param {{ stallMs: number, signal?: Cancellation, progress?: (bytes: number) => void }} options
 * @param {(transfer: Omit<import("./types.js").Transfer, "url">) => Promise<T>} start
 */
export function watched<T>({ stallMs, signal, progress }: {
    stallMs: number;
    signal?: Cancellation;
    progress?: (bytes: number) => void;
}, start: (transfer: Omit<import("./types.js").Transfer, "url">) => Promise<T>): Promise<T>;
export function newController(): Controller;
export function cancelled(): import("../errors.js").CommandError;
export class Semaphore {
    constructor(count: number);
    /**
     * @template T
     * @param {Cancellation} signal
     * @param {() => Promise<T>} work
     */
    run<T>(signal: Cancellation, work: () => Promise<T>): Promise<T>;
    #private;
}
export type Cancellation = import("../client/rest.js").Cancellation;
export type Controller = {
    signal: Cancellation;
    abort(): void;
};
