export class UnreadableReports {
    /**
     * @param {import("./core.js").Core} core
     * @param {string} userKey
     */
    constructor(core: import("./core.js").Core, userKey: string);
    load(): Promise<void>;
    /** The highest read mark that may be sent to the server now. */
    sendableSeq({ id, readSeq }: Conversation, seq?: number): number;
    /** Holds the read mark back if moving it to `seq` may pass an unreadable message. Call it before the mark moves. */
    passing(conversation: Conversation, seq: number): void;
    /** Resolves once the conversation's mark is not held back. Rejects if the connection is lost. */
    released(conversation: Conversation): Promise<void>;
    welcomed(): void;
    /** Call it when messages, keys or the shown conversation may have changed. */
    changed(): void;
    /** The members who cannot read a message of the user's, and have not been sent a copy. */
    by(message: Event): string[];
    /** Puts `unreadableBy` and `wasSentAgain` into an item, and corrects its ticks. */
    annotate(conversation: Conversation, item: import("../model/timeline.js").TimelineItem | null): void;
    /** Records that the user has sent a copy of a message for these members. */
    sentAgain({ conversation_id: id, sender_id, seq }: Event, readers: string[]): Promise<void>;
    #private;
}
import type { Conversation } from "../model/conversation.js";
import type { Event } from "../protocol.js";
