export class Intake {
    /** @param {IntakeParts} parts */
    constructor(parts: IntakeParts);
    /**
     * A row of the mailbox. Returns whether it fits what is held; where it does not, nothing is changed.
     * @param {import("../protocol.js").Row} row
     * @param {number} [blocks] the `digest` of the block list when the row was requested
     */
    row(row: import("../protocol.js").Row, blocks?: number): boolean;
    receipt(receipt: Receipt): undefined;
    /** A restored server reuses positions for other events. */
    reset(): void;
    /**
     * A live event: pushed, or acknowledged. Returns those that became visible by it.
     * @param {Event} event
     */
    take(event: Event): import("../protocol.js").Event[];
    /**
     * Events that became the newest of a window.
     * @param {Conversation} conversation
     * @param {Event[]} events
     */
    absorb(conversation: Conversation, events: Event[]): void;
    /** Fetches whatever somebody who looks at a conversation needs. */
    look(conversation: Conversation): void;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Event = import("../protocol.js").Event;
export type Receipt = import("../protocol.js").Receipt;
export type IntakeParts = {
    /**
     * the user's id
     */
    me: string;
    clock: import("./clock.js").Clock;
    conversations: import("./conversations.js").Conversations;
    outbox: import("./outbox.js").Outbox;
    history: import("./history.js").History;
    inbox: import("./inbox.js").Inbox;
    marker: import("./marker.js").Marker;
    members: import("./members.js").Members;
    names: import("./names.js").Names;
    presence: import("./presence.js").Presence;
    typing: import("./typing.js").Typing;
    sender: import("./sender.js").Sender;
    settings: import("./settings.js").SettingsLoader;
    streams: import("./streams.js").Streams;
    deleted: (id: string, deletion: {
        seq: number;
        isReopened: boolean;
    }) => void;
    unfollowed: (conversation: Conversation) => void;
    /**
     * handles it as a push
     */
    took: (event: Event) => void;
    committed: (item: import("./outbox.js").Outgoing, event: Event) => void;
    shown: () => Conversation | null;
    touched: (conversation: Conversation) => void;
};
