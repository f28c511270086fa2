export const COPY_TIMEOUT_MS: 120000;
export class OutgoingFiles {
    /**
     * @param {import("../client/core.js").Core} core
     * @param {import("./types.js").FileStore} store
     * @param {import("./cache.js").FileCache} cache
     */
    constructor(core: import("../client/core.js").Core, store: import("./types.js").FileStore, cache: import("./cache.js").FileCache);
    get isCopying(): boolean;
    /** Resolves once the messages that wait for copies are in the outbox, or refused. */
    queued(): Promise<void>;
    /**
     * Calls `add` once the files are copied. A text waits for earlier copies, so that it cannot overtake them.
     * @param {string} id of the conversation
     * @param {import("../protocol.js").NewMessage} content
     * @param {NewFile[]} files
     * @param {(uploads?: Upload[], content?: object) => Promise<Outgoing>} add gets the content if it has changed
     * @returns {Promise<Outgoing>}
     */
    queue(id: string, content: import("../protocol.js").NewMessage, files: NewFile[], add: (uploads?: Upload[], content?: object) => Promise<Outgoing>): Promise<Outgoing>;
    /** Reconciles the copies with the outbox, which other windows change too. */
    review(): Promise<void[]>;
    sent({ data, uploads }: Outgoing, event: import("../protocol.js").Event): void;
    /** Removes those of these files that neither the cache nor any window's outbox needs. */
    removeUnused(names: string[]): Promise<void>;
    #private;
}
export type Outgoing = import("../client/outbox.js").Outgoing;
export type NewFile = import("./types.js").NewFile;
export type Upload = import("./types.js").Upload;
