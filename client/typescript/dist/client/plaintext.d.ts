export function encrypted(): CommandError;
export function turnsEncryptionOn({ state, data }: import("./outbox.js").Outgoing): boolean;
export class PlaintextGuard {
    /** @param {import("./core.js").Core} core */
    constructor(core: import("./core.js").Core);
    /** Rejects with a `StorageError`. */
    load(): Promise<void>;
    /** Refuses plain content from now on, and stores the request for `handOver`. */
    encryptLater({ id, to }: Conversation): Promise<void>;
    /** Turns encryption on where an earlier client without it was asked to. Rejects if that cannot be stored. */
    handOver(encryption: import("./options.js").ClientOptions["encryption"]): Promise<void>;
    /** Whether the conversation is known to be encrypted. */
    isEncrypted(id: string): boolean;
    /** Whether the conversation is encrypted, and this client cannot encrypt. */
    needsEncryption(conversation: Conversation): boolean;
    /** Whether this device encrypts here, and the other members' devices do not know that yet. */
    lacksSetting(conversation: Conversation): boolean;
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
    /** Resolves if plain content may be sent now. Rejects with `encrypted`, or with the reason why the settings cannot be read. */
    check(conversation: Conversation): Promise<void>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Content = import("../protocol.js").Content;
import { CommandError } from "../errors.js";
