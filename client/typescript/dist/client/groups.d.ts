/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Role} Role */
/**
 * @typedef {object} GroupsParts
 * @property {import("./outbox.js").Outbox} outbox
 * @property {import("../environment.js").FillRandom | undefined} random
 * @property {(id: string) => Conversation} ensure makes a conversation known
 * @property {(conversation: Conversation, type: string, data: object) => Promise<import("./outbox.js").Outgoing>} add
 */
export class Groups {
    /** @param {GroupsParts} parts */
    constructor(parts: GroupsParts);
    /**
     * It can be written to at once, offline too: what is sent to it waits for it.
     * @param {string} name
     * @param {(string | number)[]} userIds of the others
     * @param {import("../protocol.js").ConversationChange["settings"]} [settings]
     */
    create(name: string, userIds: (string | number)[], settings?: import("../protocol.js").ConversationChange["settings"]): Promise<import("../model/conversation.js").Conversation>;
    /**
     * @param {Conversation} conversation
     * @param {string} name
     */
    rename(conversation: Conversation, name: string): Promise<import("./outbox.js").Outgoing>;
    /**
     * @param {Conversation} conversation
     * @param {(string | number)[]} userIds
     */
    add(conversation: Conversation, userIds: (string | number)[]): Promise<import("./outbox.js").Outgoing>;
    /**
     * @param {Conversation} conversation
     * @param {(string | number)[]} userIds
     */
    remove(conversation: Conversation, userIds: (string | number)[]): Promise<import("./outbox.js").Outgoing>;
    /**
     * Removes those who are members. Until `unban` they can neither join nor be added.
     * @param {Conversation} conversation
     * @param {(string | number)[]} userIds
     */
    ban(conversation: Conversation, userIds: (string | number)[]): Promise<import("./outbox.js").Outgoing>;
    /**
     * @param {Conversation} conversation
     * @param {(string | number)[]} userIds
     */
    unban(conversation: Conversation, userIds: (string | number)[]): Promise<import("./outbox.js").Outgoing>;
    /**
     * @param {Conversation} conversation
     * @param {string | number} userId
     * @param {Role} role
     */
    setRole(conversation: Conversation, userId: string | number, role: Role): Promise<import("./outbox.js").Outgoing>;
    /**
     * Resolves with a code: whoever has it and the group's id may `join` until then.
     * @param {Conversation} conversation
     * @param {number} expiresAtMs
     */
    invite(conversation: Conversation, expiresAtMs: number): Promise<string>;
    /**
     * An open group, or any with the code of an invitation.
     * @param {string} id
     * @param {string} [code]
     */
    join(id: string, code?: string): Promise<import("../model/conversation.js").Conversation>;
    leave(conversation: Conversation): Promise<import("./outbox.js").Outgoing>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Role = import("../protocol.js").Role;
export type GroupsParts = {
    outbox: import("./outbox.js").Outbox;
    random: import("../environment.js").FillRandom | undefined;
    /**
     * makes a conversation known
     */
    ensure: (id: string) => Conversation;
    add: (conversation: Conversation, type: string, data: object) => Promise<import("./outbox.js").Outgoing>;
};
