export class Conversations {
    /**
     * @param {string} me
     * @param {{ encryption: import("../protocol.js").EncryptionPolicy }} [cluster]
     * @param {import("../model/conversation.js").BlockedUsers} [blocks]
     */
    constructor(me: string, cluster?: {
        encryption: import("../protocol.js").EncryptionPolicy;
    }, blocks?: import("../model/conversation.js").BlockedUsers);
    /** @type {Map<string, number>} the last event of each deleted one, so that a late push does not bring it back */
    tombstones: Map<string, number>;
    get all(): Conversation[];
    get(id: string): Conversation | null;
    ensure(id: string): Conversation;
    /** One that never came into being, or that is of another life. */
    forget(id: string): void;
    /** Forgets one that was deleted. */
    bury({ id, deletedSeq }: Conversation): void;
    deletedSeqOf(id: string): number;
    /** @param {number} nowMs the server's time */
    badgeAt(nowMs: number): number;
    get unread(): number;
    /** What is in the outbox tells of conversations too. */
    restore({ conversationId, type, data, fromAudience }: import("./outbox.js").Outgoing): void;
    #private;
}
import { Conversation } from "../model/conversation.js";
