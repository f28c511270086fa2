export class Carried {
    constructor(core: import("../client/core.js").Core);
    load(): Promise<void>;
    /**
     * @param {import("./payload.js").PushData} data
     * @param {string} [title]
     */
    take({ type, conversationId: id, userId, eventId, seq, event }: import("./payload.js").PushData, title?: string): void;
    /** Only until the server has answered. */
    titleOf(id: string): string | undefined;
    clear(): void;
    #private;
}
export type Event = import("../protocol.js").Event;
