export class Disappearing {
    /** @param {DisappearingParts} parts */
    constructor(parts: DisappearingParts);
    /** Its events have changed, or how far it is read. */
    consider(conversation: Conversation): void;
    /** Empties what has run out meanwhile, and goes on by itself. */
    resume(): void;
    /** Does nothing by itself until `resume`. */
    rest(): void;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type DisappearingParts = {
    me: string;
    clock: import("./clock.js").Clock;
    all: () => Conversation[];
    updated: (conversation: Conversation) => void;
};
