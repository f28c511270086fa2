export class SqliteCache {
    /** @param {SqliteCacheParts} parts */
    constructor(parts: SqliteCacheParts);
    archive: Archive;
    load(): Promise<{
        rev: number;
        snapshots: import("../model/conversation.js").ConversationSnapshot[];
    }>;
    touch(conversationId: string): void;
    synced(rev: number): void;
    /** Nothing to do: a write that finds the disk full makes room itself. */
    shrink(): void;
    flush(): Promise<void>;
    rest(): Promise<void>;
    wipe(): Promise<void>;
    #private;
}
export type SqliteCacheParts = {
    core: import("../client/core.js").Core;
    userKey: string;
    database: import("./database.js").Database;
    maxBytes: number;
    /**
     * removes what is left in the previous storage
     */
    cleanUp: () => Promise<unknown>;
};
import { Archive } from "./archive.js";
