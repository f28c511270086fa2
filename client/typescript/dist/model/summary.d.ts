/**
 * @param {Conversation} conversation
 * @param {import("../protocol.js").Row} row
 */
export function applyPreview(conversation: Conversation, row: import("../protocol.js").Row): void;
/**
 * Whether a summary is still valid up to its `lastSeq`: the user is the same member, and the settings are the same.
 * @param {Summary} summary
 * @param {import("../protocol.js").Row} row
 */
export function outlasts({ lastSeq, message }: Summary, { joined_seq, left_seq, settings_seq }: import("../protocol.js").Row): boolean;
/** Drops the preview's copy of the newest message once it is cleared, or the window has newer information. */
export function dropOutdatedPreview({ summary, log, goneSeq }: Conversation): void;
/**
 * Marks a group's summary as outdated, and corrects it for a block or its end as far as the held messages allow.
 * @param {Conversation} conversation
 * @param {string} me
 * @param {import("../client/blocks.js").BlockChange} [change] absent if several may have changed
 */
export function applyBlock({ summary, log }: Conversation, me: string, change?: import("../client/blocks.js").BlockChange): void;
/**
 * Whether the counts need a new preview. The block list has changed since the last, or a message that is not held was
 * deleted, and may have been a mention or by a blocked user.
 */
export function isPreviewOutdated(conversation: Conversation): boolean;
/**
 * Whether only the unread events themselves can make the count exact. A preview may be missing, may already include a
 * deletion that came after its row, or may count messages that will disappear.
 */
export function isCountUncertain(conversation: Conversation): boolean;
/**
 * How many unread messages are still there and not ignored, and how many of those mention the user.
 * @param {Conversation} conversation
 * @param {string} me
 */
export function unreadCounts(conversation: Conversation, me: string): {
    visible: number;
    mentions: number;
};
export function isCounted(event: Event): boolean;
export type Conversation = import("./conversation.js").Conversation;
export type Event = import("../protocol.js").Event;
export type Summary = {
    /**
     * the counts are about the messages after this event
     */
    readSeq: number;
    /**
     * and up to this one
     */
    lastSeq: number;
    /**
     * unread messages that were deleted or have expired, or whose sender is blocked
     */
    gone: number;
    mentions: number;
    /**
     * `message_no` at `lastSeq`
     */
    lastNo?: number | undefined;
    /**
     * unread messages that were still there
     */
    visible?: number | undefined;
    /**
     * when it arrived, by the server's clock
     */
    atMs?: number | undefined;
    /**
     * the `digest` of the block list when it was requested; -1 once the list has changed
     */
    blocks?: number | undefined;
    /**
     * the newest, until the window has it or a later one
     */
    message?: import("../protocol.js").Event | undefined;
};
