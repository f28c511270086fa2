/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/**
 * @typedef {object} SettingsParts
 * @property {Pick<import("./connection.js").Connection, "isOnline" | "request">} connection
 * @property {import("./conversations.js").Conversations} conversations
 * @property {(conversation: Conversation) => void} updated
 * @property {(conversation: Conversation) => boolean} [awaitsPreview]
 */
export class SettingsLoader {
    /** @param {SettingsParts} parts */
    constructor(parts: SettingsParts);
    want(conversation: Conversation): void;
    /** Resolves once what a preview would have of the settings is known, or cannot be fetched now. */
    current(conversation: Conversation): Promise<void>;
    load(): Promise<void>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type SettingsParts = {
    connection: Pick<import("./connection.js").Connection, "isOnline" | "request">;
    conversations: import("./conversations.js").Conversations;
    updated: (conversation: Conversation) => void;
    awaitsPreview?: ((conversation: Conversation) => boolean) | undefined;
};
