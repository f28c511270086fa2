export class Carried {
    constructor(core: import("../client/core.js").Core);
    load(): Promise<void>;
    /**
     * @param {import("./payload.js").PushData} data
     * @param {string} [title]
     */
    take({ type, conversationId: id, userId, eventId, seq, event }: import("./payload.js").PushData, title?: string): void;
    /** The title from a notification, until the server has confirmed the conversation and its messages. */
    titleOf(id: string): string | undefined;
    clear(): void;
    #private;
}
export type Event = import("../protocol.js").Event;
