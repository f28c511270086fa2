export class UnreadableReports {
    /**
     * @param {import("./core.js").Core} core
     * @param {string} userKey
     */
    constructor(core: import("./core.js").Core, userKey: string);
    load(): Promise<void>;
    /** Whether the server keeps reports. */
    get isReporting(): boolean;
    /** How far the server may know that the user has read. */
    sendableSeq({ id, readSeq }: Conversation, seq?: number): number;
    /** Call it before the mark moves. */
    passing(conversation: Conversation, seq: number): void;
    /** Resolves once the conversation's mark is not held back. Rejects if the connection is lost. */
    released(conversation: Conversation): Promise<void>;
    welcomed(): void;
    /** Messages, keys or the shown conversation may have changed. */
    changed(): void;
    /** The members who cannot read a message of the user's, and have not been sent a copy. */
    by(message: Event): string[];
    /** Puts `unreadableBy` and `wasSentAgain` into an item, and corrects its ticks. */
    annotate(conversation: Conversation, item: import("../model/timeline.js").TimelineItem | null): void;
    /** The user has sent a copy of a message for these members. */
    sentAgain({ conversation_id: id, sender_id, seq }: Event, readers: string[]): Promise<void>;
    #private;
}
import type { Conversation } from "../model/conversation.js";
import type { Event } from "../protocol.js";
