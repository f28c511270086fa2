/** @import { Client, Conversation, Event } from "../index.js" */
/** @import { Row } from "./rows.js" */
export class ThreadMarks {
    /**
     * @param {Client} client
     * @param {string} id of the conversation
     * @param {() => Row[]} rows of the thread
     */
    constructor(client: Client, id: string, rows: () => Row[]);
    /** The replies up to this one are read. The user's own reply counts too, unless it keeps earlier messages unread. */
    readSeq: () => number;
    /** Marks the thread as read, up to this message or to its end. The conversation's own mark follows, as far as all before is seen. */
    markRead: (/** @type {Event | undefined} */ upTo?: Event | undefined) => void;
    #private;
}
import type { Event } from "../index.js";
import type { Client } from "../index.js";
import type { Row } from "./rows.js";
