export class Inbox {
    /** @param {InboxParts} parts */
    constructor(parts: InboxParts);
    /** Unread messages over all conversations, as the last page said. */
    unreadTotal: number;
    /** Whether all rows are here. */
    isComplete: boolean;
    get isSyncing(): boolean;
    /** For `hello`: absent on a first start. */
    get rev(): number | undefined;
    /** All rows up to this `rev` are here already, from an earlier life. */
    restore(rev: number): void;
    welcomed({ rev, in_large_group: inLargeGroup }: {
        rev: number;
        in_large_group: boolean;
    }): void;
    /** Resolves once the rows that changed while the client was away are here, or are late. */
    caughtUp(): Promise<void>;
    /** Pushes were dropped, or may have been. */
    resync(reason: string): Promise<void>;
    /** A push can arrive before its row is committed, so one `sync` may not find it. */
    syncUntil(isFound: () => boolean): Promise<void>;
    /** Resolves once the rows are here, or could not be fetched. */
    sync(): Promise<void>;
    /** Resolves once no `sync` is under way. */
    settled(): Promise<void>;
    #private;
}
export type Row = import("../protocol.js").Row;
export type InboxParts = {
    connection: Pick<import("./connection.js").Connection, "isOnline" | "request">;
    /**
     * returns whether it fits what is known: else that is of another life
     */
    row: (row: Row, blocks?: number) => boolean;
    blocks?: Pick<import("./blocks.js").Blocks, "watch"> | undefined;
    wantsPreviews?: (() => boolean) | undefined;
    /**
     * runs before a sync from the beginning
     */
    first?: (() => Promise<void>) | undefined;
    /**
     * forget all rows
     */
    reset: () => void;
    /**
     * after the rows of each
     */
    page: (rev: number) => void;
    /**
     * after the last
     */
    done: () => void;
};
