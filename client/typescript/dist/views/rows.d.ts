/**
 * @param {TimelineItem[]} items
 * @param {import("../client/client.js").Client} client
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {import("./view.js").ExpireAt} expireAt
 * @returns {Row[]}
 */
export function rowsOf(items: TimelineItem[], client: import("../client/client.js").Client, conversation: import("../model/conversation.js").Conversation, expireAt: import("./view.js").ExpireAt): Row[];
/** Each file's type under its usual name, so that a JPEG is a photo however its sender announced it. */
export function withUsualTypes(item: MessageItem): import("../model/timeline.js").MessageItem;
/** Takes replies in threads out of the main column. A failed one stays, because it needs the user. */
export function foldThreads(all: Row[]): Row[];
export function localDayOf(ms: number): number;
export type MessageItem = import("../model/timeline.js").MessageItem;
export type TimelineItem = import("../model/timeline.js").TimelineItem;
export type Quoted = Pick<MessageItem, "sender" | "text" | "isDeleted" | "attachments" | "custom" | "appData" | "link" | "files" | "decryptState">;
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
