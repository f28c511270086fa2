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
     * @returns {Promise<string>}
     */
    uri(message: Event, index: number, signal?: Cancellation): Promise<string>;
    #private;
}
export type Event = import("../protocol.js").Event;
export type Entry = import("./cache.js").Entry;
export type Cancellation = import("./transfer.js").Cancellation;
