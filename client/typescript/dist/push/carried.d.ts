export class Carried {
    constructor(core: import("../client/core.js").Core);
    load(): Promise<void>;
    take({ type, conversationId: id, userId, eventId, seq, event }: import("./payload.js").PushData): void;
    clear(): void;
    #private;
}
export type Event = import("../protocol.js").Event;
