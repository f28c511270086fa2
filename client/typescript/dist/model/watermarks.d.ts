/** @typedef {{ deliveredSeq: number, readSeq: number }} Marks */
export class Watermarks {
    /**
     * @param {string} conversationId
     * @param {number} seq
     */
    delivered(conversationId: string, seq: number): void;
    /**
     * @param {string} conversationId
     * @param {number} seq
     */
    read(conversationId: string, seq: number): void;
    /** What the server knows already. */
    told(conversationId: string): {
        deliveredSeq: number;
        readSeq: number;
    };
    /**
     * The server knows of these already.
     * @param {string} conversationId
     * @param {Partial<Marks>} marks
     */
    known(conversationId: string, { deliveredSeq, readSeq }: Partial<Marks>): void;
    /** Up to `count` commands that tell what is not told yet, as `{ type, data }`. Reading implies delivery. */
    due(count: number, onlyReads?: boolean, skips?: (/** @type {string} */ _conversationId: string) => boolean): {
        type: "dm:read" | "dm:delivered";
        data: {
            conversation_id: string;
            seq: number;
        };
    }[];
    /** The conversation is not ours to mark. */
    forget(conversationId: string): void;
    #private;
}
export type Marks = {
    deliveredSeq: number;
    readSeq: number;
};
