export class CatchUp {
    /**
     * @param {{ core: import("../client/core.js").Core, writer: import("./writer.js").Writer,
     *   failed: (error: unknown) => void }} parts
     */
    constructor(parts: {
        core: import("../client/core.js").Core;
        writer: import("./writer.js").Writer;
        failed: (error: unknown) => void;
    });
    welcomed(): void;
    run(): Promise<void>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type StoredLog = import("./stored-log.js").StoredLog;
export type HistoryPage = import("../protocol.js").HistoryPage;
