/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Content} Content */
/** @import * as schemas from "../schemas.generated.js" */
/** @typedef {Omit<schemas.ScheduledMessage, "message"> & { message: Content & { temp_id: string } }} ScheduledMessage */
export class Schedule {
    /** @param {Pick<import("./core.js").Core, "connection" | "random" | "encryption" | "plaintext">} core */
    constructor(core: Pick<import("./core.js").Core, "connection" | "random" | "encryption" | "plaintext">);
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
export type ScheduledMessage = Omit<schemas.ScheduledMessage, "message"> & {
    message: Content & {
        temp_id: string;
    };
};
import type * as schemas from "../schemas.generated.js";
