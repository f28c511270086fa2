export class Downloads {
    /**
     * @param {import("../client/core.js").Core} core
     * @param {Required<import("./types.js").FilesOptions>} options
     * @param {import("./cache.js").FileCache} cache
     */
    constructor(core: import("../client/core.js").Core, options: Required<import("./types.js").FilesOptions>, cache: import("./cache.js").FileCache);
    link(message: Event, index: number): Promise<string>;
    /**
     * @param {Event} message
     * @param {number} index
     * @param {Cancellation} [signal]
     * @param {import("./types.js").SealedFile} [sealed]
     * @returns {Promise<string>}
     */
    uri(message: Event, index: number, signal?: Cancellation, sealed?: import("./types.js").SealedFile): Promise<string>;
    #private;
}
export type Event = import("../protocol.js").Event;
export type Entry = import("./cache.js").Entry;
export type Cancellation = import("./transfer.js").Cancellation;
