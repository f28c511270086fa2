export class Previews {
    /** @param {import("./core.js").Core} core */
    constructor(core: import("./core.js").Core);
    welcomed(): void;
    /**
     * Whether a conversation's preview still has to be fetched. If the server's reply had none, the client fetches
     * the conversation's events instead, and only `recount` asks again.
     */
    isPending(conversation: Conversation): boolean;
    /** Fetches the top of the list, and then its names, before the first `sync` occupies a slow link. */
    loadNewest(): Promise<void>;
    /** Fetches all that are pending, those on screen first. */
    load(): Promise<void>;
    /** Fetches the previews of conversations whose counts are in doubt, after a pause, until there are none. */
    recount(attempt?: number): void;
    disconnected(): void;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Row = import("../protocol.js").Row;
