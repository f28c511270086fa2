export function encrypted(): CommandError;
export class PlaintextGuard {
    /**
     * @param {import("./core.js").Core} core
     * @param {import("./options.js").ClientOptions["allowPlaintext"]} allowed
     */
    constructor(core: import("./core.js").Core, allowed: import("./options.js").ClientOptions["allowPlaintext"]);
    /** Rejects with a `StorageError`. */
    load(): Promise<void>;
    /**
     * Looks for ciphertext in what the client holds of a conversation.
     * @param {Conversation} conversation
     * @param {Event} [message] an additional event to check
     */
    observe(conversation: Conversation, message?: Event): void;
    /** Refuses plain content from now on, and stores the request for `handOver`. */
    encryptLater({ id, to }: Conversation): Promise<void>;
    /** Turns encryption on where an earlier client without it was asked to. Rejects if that cannot be stored. */
    handOver(encryption: import("./options.js").ClientOptions["encryption"]): Promise<void>;
    /** Whether the conversation is known to be encrypted. */
    isEncrypted(id: string): boolean;
    /** Whether the conversation is encrypted, and this client cannot encrypt. */
    needsEncryption(conversation: Conversation): boolean;
    /**
     * Throws if the app must not write this command.
     * @param {Conversation} conversation
     * @param {string} type
     * @param {Content} data
     */
    checkWrite(conversation: Conversation, type: string, data: Content): void;
    /**
     * Rejects if this command must not be sent.
     * @param {Conversation} conversation
     * @param {string} type
     * @param {Content} data
     */
    checkSend(conversation: Conversation, type: string, data: Content): Promise<void>;
    /**
     * Resolves if plain content may be sent now. Rejects with `encrypted`, or with the reason why the events cannot be read.
     * @param {Conversation} conversation
     * @param {number} [afterSeq] the conversation's newest event when the content was written
     */
    check(conversation: Conversation, afterSeq?: number): Promise<void>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Content = import("../protocol.js").Content;
export type Event = import("../protocol.js").Event;
import { CommandError } from "../errors.js";
