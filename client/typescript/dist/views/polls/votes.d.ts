export function votesOf(client: Client, conversation: Conversation): Votes;
import type { Client } from "../../index.js";
import type { Conversation } from "../../index.js";
declare class Votes {
    constructor(client: Client, conversation: Conversation);
    /** The reactions and edits of a message, and the merges since, in order; `null` while some are missing. */
    since({ id, seq }: Event): import("../../protocol.js").Event[] | null;
    /**
     * Fetches a page of what these polls lack, and then calls `loaded`, which should request the rest.
     * @param {number[]} seqs
     * @param {() => void} loaded
     */
    want(seqs: number[], loaded: () => void): void;
    #private;
}
import type { Event } from "../../index.js";
export {};
