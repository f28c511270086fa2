/**
 * @param {TimelineItem[]} items
 * @param {import("../client/client.js").Client} client
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {import("./view.js").ExpireAt} expireAt
 * @returns {Row[]}
 */
export function rowsOf(items: TimelineItem[], client: import("../client/client.js").Client, conversation: import("../model/conversation.js").Conversation, expireAt: import("./view.js").ExpireAt): Row[];
/**
 * Fetches what these rows quote, the beginnings of their answers, and the votes of their polls.
 * @param {import("../client/client.js").Client} client
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {Row[]} rows
 * @param {() => void} loaded
 */
export function loadMissing(client: import("../client/client.js").Client, conversation: import("../model/conversation.js").Conversation, rows: Row[], loaded: () => void): void;
/**
 * Marks a blocked sender's message in a group. In a direct conversation, a block already stops the messages.
 * @template {{ sender: string, isDeleted: boolean }} Message
 * @param {Message} message
 * @param {import("../client/client.js").Client} client
 * @param {import("../model/conversation.js").Conversation} conversation
 * @returns {Message & Blocked}
 */
export function withBlock<Message extends {
    sender: string;
    isDeleted: boolean;
}>(message: Message, client: import("../client/client.js").Client, { isGroup }: import("../model/conversation.js").Conversation): Message & Blocked;
/** Each file's type under its usual name, so that a JPEG is a photo however its sender announced it. */
export function withUsualTypes(item: MessageItem): import("../model/timeline.js").MessageItem;
/**
 * Makes one line of consecutive joins and leaves of other people.
 * @param {Row[]} all
 * @param {string} me
 */
export function foldLines(all: Row[], me: string): Row[];
/**
 * Makes one row of consecutive messages whose keys are missing. The row appears under the date of the newest one.
 * @param {Row[]} all
 * @param {import("../client/client.js").Client["clock"]} clock
 * @param {import("./view.js").ExpireAt} expireAt
 */
export function foldUnreadable(all: Row[], clock: import("../client/client.js").Client["clock"], expireAt: import("./view.js").ExpireAt): Row[];
/** Takes replies in threads out of the main column. A failed one stays, because it needs the user. */
export function foldThreads(all: Row[]): Row[];
export function localDayOf(ms: number): number;
export type MessageItem = import("../model/timeline.js").MessageItem;
export type TimelineItem = import("../model/timeline.js").TimelineItem;
export type Quoted = Pick<MessageItem, "sender" | "text" | "isDeleted" | "attachments" | "custom" | "payload" | "appData" | "link" | "files" | "decryptState" | "isMarkdown"> & Blocked;
/**
 * `isBlocked`: it is in a group, and the user has blocked its sender
 */
export type Blocked = {
    isBlocked?: boolean;
};
export type BuiltInTypes = {
    poll?: import("./polls/index.js").Poll;
    place?: import("./places.js").Place;
};
/**
 * each flag holds for all of them
 */
export type UnreadableRun = {
    count: number;
    isMine: boolean;
    wasSentAgain?: boolean;
};
/**
 * `wasWatched`: the user saw it being written.
 */
export type Streamed = {
    shownAnswer?: import("./answers.js").ShownAnswer;
    due?: import("./assistant.js").DueAnswer;
    wasWatched?: boolean;
};
/**
 * `repliers`: some of those who have replied in its thread, the last one first.
 */
export type Replied = {
    repliers?: string[];
};
export type MessageRow = MessageItem & Blocked & Streamed & BuiltInTypes & Replied & {
    unreadable?: UnreadableRun;
} & {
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
export type LineItem = import("../model/timeline.js").LineItem;
/**
 * With `events`, a run of joins and leaves.
 */
export type LineRow = LineItem & {
    events?: LineItem["event"][];
};
export type Row = Exclude<TimelineItem, MessageItem | LineItem> | LineRow | MessageRow | RepliesRow;
