/** Whether a key is `tertulia.NAME.USERKEY`, or begins so. */
export function isKeyOf(userKey: string, key: string): boolean;
/**
 * @template T
 * @param {() => Promise<T>} operation
 * @returns {Promise<T>}
 */
export function withinTime<T>(operation: () => Promise<T>): Promise<T>;
export class Store {
    /**
     * @param {import("./storage.js").KeyValueStorage} storage
     * @param {(error: StorageError) => void} failed
     */
    constructor(storage: import("./storage.js").KeyValueStorage, failed: (error: StorageError) => void);
    extension: import("./storage.js").StorageExtension | undefined;
    /**
     * Rejects with a `StorageError`.
     * @param {string} prefix
     */
    keys(prefix: string): Promise<string[]>;
    /**
     * Rejects with a `StorageError`.
     * @param {string} key
     */
    get(key: string): Promise<string | null | undefined>;
    /**
     * Resolves with whether it is kept now.
     * @param {string} key
     * @param {string} value
     */
    set(key: string, value: string): Promise<boolean>;
    /**
     * Resolves with whether it is gone now.
     * @param {string} key
     */
    remove(key: string): Promise<boolean>;
    /** Removes a user's keys, and stores nothing afterwards. Rejects with a `StorageError`. */
    wipe(userKey: string): Promise<void>;
    /** Resolves once everything asked so far is done. */
    settled(): Promise<void>;
    #private;
}
import { StorageError } from "../errors.js";
