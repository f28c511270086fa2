export const OUTBOX_MAX: 500;
export class Outbox {
    /**
     * @param {string} userKey
     * @param {import("../storage/store.js").Store} store
     * @param {import("../environment.js").FillRandom} [random]
     */
    constructor(userKey: string, store: import("../storage/store.js").Store, random?: import("../environment.js").FillRandom);
    /** @type {Outgoing[]} in the order of making */
    items: Outgoing[];
    /**
     * Takes in what an earlier run or another window has stored, and drops what another window has finished. Resolves with
     * whether anything changed. Rejects with a `StorageError`: what cannot be read must not be taken for nothing.
     */
    load(): Promise<boolean>;
    get isFull(): boolean;
    of(conversationId: string): Outgoing[];
    /** The one to send next: while it is under way, nothing newer of the conversation is. Slow mode holds back messages only. */
    next(conversationId: string): Outgoing | null;
    /**
     * Shown from now on. `kept(item)` says when the storage has it.
     * @param {string} conversationId
     * @param {string} type
     * @param {Omit<OutgoingData, "temp_id">} fields the command's data
     * @param {string} [tempId] where it must be known before, for what was encrypted with it
     * @param {number} [afterSeq]
     * @param {Outgoing["uploads"]} [uploads]
     * @param {Pick<Outgoing, "fromAudience" | "poll" | "isOptional">} [origin]
     */
    add(conversationId: string, type: string, fields: Omit<OutgoingData, "temp_id">, tempId?: string, afterSeq?: number, uploads?: Outgoing["uploads"], origin?: Pick<Outgoing, "fromAudience" | "poll" | "isOptional">): Outgoing;
    /** Resolves once the storage has it, or has failed to take it: then it is in memory only, and is sent all the same. */
    kept(item: Outgoing): Promise<void>;
    /** Stores a change, unless another window has sent or discarded the item: then it goes here too. */
    update(item: Outgoing): Promise<void>;
    /** Discards everything. */
    wipe(): void;
    /**
     * Refused for good: kept to be shown.
     * @param {Outgoing} item
     * @param {NonNullable<Outgoing["reason"]>} reason
     * @param {number} [newestSeq] of its conversation
     */
    fail(item: Outgoing, { code, message, detail, moderation }: NonNullable<Outgoing["reason"]>, newestSeq?: number): void;
    /** What was refused for good is tried as something new, with a `temp_id` of its own, after everything else. */
    retry(item: Outgoing): Outgoing;
    /**
     * Puts a command with a `temp_id` of its own in the place of a message.
     * @param {Outgoing} item
     * @param {string} type
     * @param {Omit<OutgoingData, "temp_id">} fields
     * @param {Outgoing["uploads"]} [uploads]
     */
    replace(item: Outgoing, type: string, fields: Omit<OutgoingData, "temp_id">, uploads?: Outgoing["uploads"]): Outgoing;
    /**
     * Acknowledged as this `seq`: no longer stored, but shown until the log reaches it.
     * @param {Outgoing} item
     * @param {number} seq
     */
    settle(item: Outgoing, seq: number): void;
    /**
     * @param {string} conversationId
     * @param {number} upToSeq
     */
    dropSettled(conversationId: string, upToSeq: number): void;
    remove(tempId: string): Outgoing;
    #private;
}
/**
 * with `encrypts` it is sent only once an encryption
 *   has replaced that, `content`, `payload` and `files`
 */
export type OutgoingData = import("../protocol.js").Content & import("../protocol.js").WithPayload & {
    temp_id: string;
    to?: string;
    conversation_id?: string;
    message_id?: string;
    emoji?: string;
    change?: "add" | "remove" | import("../protocol.js").ConversationChange;
    name?: string;
    code?: string;
    user_ids?: string[];
    user_id?: string;
    role?: import("../protocol.js").Role;
    if_last_message_no?: number;
    encrypts?: true;
    files?: {
        attachment_key: string;
    }[];
};
/**
 * Something on its way.
 */
export type Outgoing = {
    conversationId: string;
    createdAtMs: number;
    /**
     * of the command: `dm:send`, `dm:edit`, …
     */
    type: string;
    data: OutgoingData;
    /**
     * `sent`: acknowledged, and shown here until the log shows it
     */
    state: "pending" | "sent" | "failed";
    /**
     * why it failed
     */
    reason?: {
        code: string;
        message: string;
        detail?: string;
        moderation?: import("../protocol.js").Moderation;
    } | undefined;
    /**
     * once it is acknowledged
     */
    seq?: number | undefined;
    /**
     * the conversation's newest event when it was written
     */
    afterSeq?: number | undefined;
    /**
     * the same when it failed
     */
    failedAfterSeq?: number | undefined;
    /**
     * while slow mode holds it back
     */
    delayedUntilMs?: number | undefined;
    /**
     * files that become attachments before it is sent
     */
    uploads?: import("../files/types.js").Upload[] | undefined;
    /**
     * the `temp_id`s of the unsent message that it edits or withdraws
     */
    replaces?: string[] | undefined;
    /**
     * it is for a room, where its ack does not mean that the user has a row
     */
    fromAudience?: boolean | undefined;
    /**
     * for a vote: the version that the user saw
     */
    poll?: {
        editedAtMs: number;
        wasOnline: boolean;
    } | undefined;
    /**
     * the client has added it by itself, and drops it if it is refused
     */
    isOptional?: boolean | undefined;
    /**
     * once an addition of members is acknowledged: those who did not get in
     */
    leftOut?: string[] | undefined;
    /**
     * in the storage
     */
    key: string;
};
