export class Members {
    /**
     * @param {{ me: string, connection: Pick<import("./connection.js").Connection, "isOnline" | "request">, changed: () => void }} parts
     */
    constructor({ me, connection, changed }: {
        me: string;
        connection: Pick<import("./connection.js").Connection, "isOnline" | "request">;
        changed: () => void;
    });
    load(conversation: Conversation): Promise<void>;
    /** Fetches the marks again if a member has yet to read the user's last message. Receipts are pushed only for the newest events. */
    loadMarks(conversation: Conversation): Promise<void>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Member = import("../protocol.js").Member;
