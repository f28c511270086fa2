export class Files {
    /** A file store that fails does not keep the client from opening. */
    static open(core: Core, options: Options): Promise<Files>;
    constructor(core: Core, options: Options);
    outgoing: OutgoingFiles;
    uploader: Uploader;
    /**
     * Throws a `CommandError` with a `detail` if the server would refuse the file. The rules are those of the last
     * connection.
     * @param {{ name: string, content_type?: string, size?: number }} file
     */
    check(file: {
        name: string;
        content_type?: string;
        size?: number;
    }): void;
    /**
     * A local URI of a message's file, which is downloaded if it is not cached. A link if the file cannot be cached.
     * @param {Event} message
     * @param {number} index among its attachments
     * @param {{ signal?: import("./transfer.js").Cancellation }} [options]
     */
    uri(message: Event, index: number, { signal }?: {
        signal?: import("./transfer.js").Cancellation;
    }): Promise<string>;
    /** The local URI, if the file was sent or shown since the client was opened. */
    peek(message: Event, index: number): string | null;
    /** A link that is valid for about a minute or more, for a player that streams. */
    link(message: Event, index: number): Promise<string>;
    /** The size of the cache. */
    get usedBytes(): number;
    /** Empties the cache. Unsent files stay. */
    clearCache(): Promise<void>;
    /** Resolves once the cache's index is stored. */
    settled(): Promise<void>;
    /**
     * Removes all of the user's files, and caches no new ones. Rejects with a `StorageError` if one cannot be removed.
     */
    wipe(): Promise<void>;
    #private;
}
export type Core = import("../client/core.js").Core;
export type Event = import("../protocol.js").Event;
export type Options = Required<import("./types.js").FilesOptions>;
/**
 * the methods that
 *   are public to apps
 */
export type ClientFiles = Pick<Files, "check" | "uri" | "peek" | "link" | "usedBytes" | "clearCache">;
import { OutgoingFiles } from "./outgoing.js";
import { Uploader } from "./uploader.js";
