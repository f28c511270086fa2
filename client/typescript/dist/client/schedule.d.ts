/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Content} Content */
/**
 * @typedef {object} ScheduledMessage
 * @property {string} conversation_id
 * @property {number} send_at_ms
 * @property {string} [failed] the code with which it was refused at its time
 * @property {Content & { temp_id: string }} message
 */
export class Schedule {
    /** @param {Pick<import("./core.js").Core, "connection" | "random" | "encryption" | "level" | "plaintext">} core */
    constructor(core: Pick<import("./core.js").Core, "connection" | "random" | "encryption" | "level" | "plaintext">);
    /**
     * Resolves with its `temp_id`. With that of a scheduled message, it changes that one.
     * @param {Conversation} conversation
     * @param {string | (Content & { temp_id?: string })} content
     * @param {number} sendAtMs
     */
    set(conversation: Conversation, content: string | (Content & {
        temp_id?: string;
    }), sendAtMs: number): Promise<string>;
    /**
     * Those that wait or have failed, the earliest first.
     * @param {Conversation} [conversation] all if left out
     * @returns {Promise<ScheduledMessage[]>}
     */
    list(conversation?: Conversation): Promise<ScheduledMessage[]>;
    /**
     * @param {Conversation} conversation
     * @param {string} tempId
     */
    cancel({ id }: Conversation, tempId: string): Promise<void>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Content = import("../protocol.js").Content;
export type ScheduledMessage = {
    conversation_id: string;
    send_at_ms: number;
    /**
     * the code with which it was refused at its time
     */
    failed?: string | undefined;
    message: Content & {
        temp_id: string;
    };
};
