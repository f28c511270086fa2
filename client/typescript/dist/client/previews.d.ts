export class Previews {
    /** @param {import("./core.js").Core} core */
    constructor(core: import("./core.js").Core);
    welcomed(): void;
    /** Whether its preview is still to be fetched. If the answer had none, the conversation's own commands take over. */
    isPending(conversation: Conversation): boolean;
    /** Fetches the top of the list, and then its names, before the first `sync` occupies a slow link. */
    loadNewest(): Promise<void>;
    /** Fetches all that are pending, those on screen first. */
    load(): Promise<void>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Row = import("../protocol.js").Row;
