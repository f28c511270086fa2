export class SettingsLoader {
    /** @param {SettingsParts} parts */
    constructor(parts: SettingsParts);
    load(): Promise<void>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type SettingsParts = {
    connection: Pick<import("./connection.js").Connection, "isOnline" | "request">;
    conversations: import("./conversations.js").Conversations;
    updated: (conversation: Conversation) => void;
};
