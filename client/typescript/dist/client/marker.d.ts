export class Marker {
    /**
     * @param {{ connection: Pick<import("./connection.js").Connection, "isOnline" | "request">,
     *   sendableSeq?: (conversation: Conversation, seq: number) => number,
     *   told: (conversationId: string, marks: import("../model/watermarks.js").Marks) => void }} parts
     *   `told`: the server knows of these
     */
    constructor({ connection, told, sendableSeq }: {
        connection: Pick<import("./connection.js").Connection, "isOnline" | "request">;
        sendableSeq?: (conversation: Conversation, seq: number) => number;
        told: (conversationId: string, marks: import("../model/watermarks.js").Marks) => void;
    });
    /**
     * Something of another's arrived here.
     * @param {Conversation} conversation
     * @param {number} seq
     */
    delivered(conversation: Conversation, seq: number): void;
    /**
     * @param {Conversation} conversation
     * @param {number} seq
     */
    read(conversation: Conversation, seq: number): void;
    /**
     * @param {string} conversationId
     * @param {Partial<import("../model/watermarks.js").Marks>} marks
     */
    known(conversationId: string, marks: Partial<import("../model/watermarks.js").Marks>): void;
    /** What an earlier life saw and could not tell any more. */
    restored(conversation: Conversation): void;
    /** A restored server reuses positions for other events. */
    reset(): void;
    welcomed(): void;
    setIdle(isIdle: boolean): void;
    /** In the background, reads go out at once. Deliveries wait, because confirming one cancels its notification. */
    setAway(isAway: boolean): void;
    get hasReads(): boolean;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
