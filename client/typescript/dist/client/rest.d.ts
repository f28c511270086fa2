export function signedOut(): CommandError;
/** The platform's `AbortSignal`.
 * @typedef {typeof globalThis extends { AbortSignal: { prototype: infer S } } ? S : { aborted: boolean,
 *   addEventListener(type: "abort", listener: () => void): void,
 *   removeEventListener(type: "abort", listener: () => void): void }} Cancellation
 */
export class Rest {
    /**
     * @param {import("./options.js").ClientOptions} options
     * @param {{ connection: { token: string | null }, stoppedBy: string | null, installation: { id: string } }} core
     */
    constructor(options: import("./options.js").ClientOptions, core: {
        connection: {
            token: string | null;
        };
        stoppedBy: string | null;
        installation: {
            id: string;
        };
    });
    /** Set by a wipe, after which the app's `token` callback may return the next user's token. */
    isClosed: boolean;
    /**
     * @param {string} method
     * @param {string} path
     * @param {object} [body]
     * @param {Cancellation} [signal]
     * @returns {Promise<any>}
     */
    request(method: string, path: string, body?: object, signal?: Cancellation): Promise<any>;
    /**
     * The text of a file in the bucket.
     * @param {string} url
     * @returns {Promise<string>}
     */
    download(url: string): Promise<string>;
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
import { CommandError } from "../errors.js";
