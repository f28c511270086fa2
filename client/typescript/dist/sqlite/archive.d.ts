export class Archive {
    /**
     * @param {{ core: import("../client/core.js").Core, database: import("./database.js").Database,
     *   writer: import("./writer.js").Writer, failed: (error: unknown) => void }} parts
     */
    constructor(parts: {
        core: import("../client/core.js").Core;
        database: import("./database.js").Database;
        writer: import("./writer.js").Writer;
        failed: (error: unknown) => void;
    });
    texts: DecryptedTexts;
    /**
     * Whether the event before the window is probably stored. For an empty window: whether there are events to fill it.
     */
    continues({ id, log, isMember }: Conversation): boolean;
    /** The events just before the window, up to a gap; without a window, the newest. */
    page(conversation: Conversation, limit: number): Promise<{
        events: import("../protocol.js").Event[];
        asOf: number[];
        last_seq: number;
    } | null>;
    /** The events on both sides of one, up to a gap. */
    around(conversation: Conversation, seq: number): Promise<import("../protocol.js").Event[] | null>;
    /**
     * A page as `thread:get` gives it. It is `incomplete` unless all events since the first message are stored.
     * @param {Conversation} conversation
     * @param {string} messageId
     * @param {{ after_seq?: number, before_seq?: number, limit?: number }} [range]
     */
    thread(conversation: Conversation, messageId: string, { after_seq: after, before_seq: before, limit }?: {
        after_seq?: number;
        before_seq?: number;
        limit?: number;
    }): Promise<{
        messages: import("../protocol.js").Event[];
        has_more: boolean;
        incomplete: boolean;
    } | null>;
    /**
     * @param {string} text
     * @param {import("./search.js").SearchOptions} [options]
     */
    search(text: string, options?: import("./search.js").SearchOptions): Promise<{
        hits: import("../schemas.generated.js").FoundMessage[];
        incomplete: boolean;
        next?: string;
    }>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type StoredLog = import("./stored-log.js").StoredLog;
import { DecryptedTexts } from "./decrypted.js";
