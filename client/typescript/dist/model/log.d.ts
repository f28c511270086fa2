export class Log {
    /**
     * @param {string} me
     * @param {LogSnapshot} snapshot
     */
    static restore(me: string, { events, asOf, knownSeq }: LogSnapshot): Log;
    /** @param {string} me the user whose reactions are `mine` */
    constructor(me: string);
    /** The highest `seq` heard of, here or not. */
    knownSeq: number;
    /** The window, the oldest first. Not to be changed. */
    get events(): import("../protocol.js").Event[];
    get firstSeq(): number;
    get lastSeq(): number;
    get last(): import("../protocol.js").Event | null;
    /** Whether events between the window and the newest known one are missing. */
    get hasGap(): boolean;
    /** The events of the window after this one. */
    after(seq: number): import("../protocol.js").Event[];
    /** The event of an id, where the window has it. */
    find(id: string): import("../protocol.js").Event | null;
    /**
     * Whether the window has another event in this place: then it is of another life of the server.
     * @param {number} seq
     * @param {string} id
     */
    contradicts(seq: number, id: string): boolean;
    heardOf(seq: number): void;
    /**
     * A live event: takes it in if it is the next, keeps it if it is ahead. Returns the events that became visible.
     * @param {Event} event
     * @returns {Event[]}
     */
    add(event: Event): Event[];
    /**
     * A page of history, which follows, precedes or begins the window; one that does neither is of no use and ignored.
     * Returns the events that became visible at the end of the window; earlier ones are not news.
     * @param {import("../protocol.js").HistoryPage & { asOf?: number[] }} page one from the disk has an `asOf` for each event
     * @returns {Event[]}
     */
    addPage({ events, last_seq: lastSeq, asOf }: import("../protocol.js").HistoryPage & {
        asOf?: number[];
    }): Event[];
    /**
     * Replaces the events for which `change` returns another. Edits and reactions lose their content with their message.
     * Returns whether there were any.
     * @param {(event: Event) => Event} change
     */
    change(change: (event: Event) => Event): boolean;
    /**
     * Replaces a message by another read of it.
     * @param {Event} message
     * @param {number} asOf
     */
    replace(message: Event, asOf: number): void;
    /** Forgets the oldest events beyond `count`. */
    trim(count: number): void;
    /**
     * The newest events of the window, as they are to be kept.
     * @param {number} count
     * @returns {LogSnapshot}
     */
    snapshot(count: number): LogSnapshot;
    #private;
}
export type Event = import("../protocol.js").Event;
export type LogSnapshot = {
    events: Event[];
    asOf: number[];
    knownSeq: number;
};
