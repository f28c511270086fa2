/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Role} Role */
/**
 * @typedef {object} GroupsParts
 * @property {Pick<import("./connection.js").Connection, "request">} connection
 * @property {import("./outbox.js").Outbox} outbox
 * @property {import("../environment.js").FillRandom | undefined} random
 * @property {(id: string) => Conversation} ensure makes a conversation known
 * @property {(conversation: Conversation, type: string, data: object) => Promise<import("./outbox.js").Outgoing>} add
 */
/** The commands that add others, who may be left out. */
export const ADDITIONS: string[];
export class Groups {
    /** @param {GroupsParts} parts */
    constructor(parts: GroupsParts);
    /**
     * It can be written to at once, offline too: what is sent to it waits for it. The event `leftOut` names those who do not get in.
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
     * Once the server has answered, the result has `leftOut`. It fails with `forbidden` if all are left out.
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
     * @param {{ removeMessages?: boolean }} [options] for one user: also deletes their messages and reactions here
     */
    ban(conversation: Conversation, userIds: (string | number)[], { removeMessages }?: {
        removeMessages?: boolean;
    }): Promise<import("./outbox.js").Outgoing>;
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
     * A page of the open groups of the user's team, in no useful order. It needs a connection, and counts as a search.
     * @param {{ after?: string, limit?: number }} [options] `after` is the last group of the page before; `limit` is at most 50
     * @returns {Promise<{ groups: import("../protocol.js").OpenGroup[], has_more: boolean }>}
     */
    browse(options?: {
        after?: string;
        limit?: number;
    }): Promise<{
        groups: import("../protocol.js").OpenGroup[];
        has_more: boolean;
    }>;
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
    connection: Pick<import("./connection.js").Connection, "request">;
    outbox: import("./outbox.js").Outbox;
    random: import("../environment.js").FillRandom | undefined;
    /**
     * makes a conversation known
     */
    ensure: (id: string) => Conversation;
    add: (conversation: Conversation, type: string, data: object) => Promise<import("./outbox.js").Outgoing>;
};
