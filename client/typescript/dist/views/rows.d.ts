/**
 * @param {TimelineItem[]} items
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {string} me
 * @returns {Row[]}
 */
export function rowsOf(items: TimelineItem[], { settings }: import("../model/conversation.js").Conversation, me: string): Row[];
/** Takes replies in threads out of the main column. A failed one stays, because it needs the user. */
export function foldThreads(all: Row[]): Row[];
export function localDayOf(ms: number): number;
export type MessageItem = import("../model/timeline.js").MessageItem;
export type TimelineItem = import("../model/timeline.js").TimelineItem;
export type Quoted = Pick<MessageItem, "sender" | "text" | "isDeleted" | "attachments">;
export type MessageRow = MessageItem & {
    quoted: Quoted | null;
    replyCount: number;
    isPinned: boolean;
    mentionsMe: boolean;
};
/**
 * Consecutive replies in a thread whose first message is not right above them.
 */
export type RepliesRow = {
    type: "replies";
    key: string;
    atMs: number;
    thread: string;
    count: number;
    last: MessageItem;
};
export type Row = Exclude<TimelineItem, MessageItem> | MessageRow | RepliesRow;
