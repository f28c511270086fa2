/** The platform's `AbortSignal`.
 * @typedef {typeof globalThis extends { AbortSignal: { prototype: infer S } } ? S : { aborted: boolean,
 *   addEventListener(type: "abort", listener: () => void): void,
 *   removeEventListener(type: "abort", listener: () => void): void }} Cancellation
 */
export class Rest {
    /**
     * @param {import("./options.js").ClientOptions} options
     * @param {{ token: string | null }} connection
     */
    constructor(options: import("./options.js").ClientOptions, connection: {
        token: string | null;
    });
    /**
     * @param {string} method
     * @param {string} path
     * @param {object} [body]
     * @param {Cancellation} [signal]
     * @returns {Promise<any>}
     */
    request(method: string, path: string, body?: object, signal?: Cancellation): Promise<any>;
    #private;
}
/**
 * The platform's `AbortSignal`.
 */
export type Cancellation = typeof globalThis extends {
    AbortSignal: {
        prototype: infer S;
    };
} ? S : {
    aborted: boolean;
    addEventListener(type: "abort", listener: () => void): void;
    removeEventListener(type: "abort", listener: () => void): void;
};
