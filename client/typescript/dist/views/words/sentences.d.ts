/**
 * What stands in for a message that cannot be read; empty for any other.
 * @param {Words} t
 * @param {Partial<MessageItem>} message
 */
export function placeholderOf(t: Words, message: Partial<MessageItem>): string;
/**
 * The line for a run of unreadable messages. With `offersRestore`, it has a button that opens the recovery dialog.
 * @param {Words} t
 * @param {import("../rows.js").UnreadableRun} run
 * @param {import("../recovery.js").RecoveryState} recovery
 */
export function unreadableLine(t: Words, { count, isMine, wasSentAgain }: import("../rows.js").UnreadableRun, recovery: import("../recovery.js").RecoveryState): {
    text: string;
    offersRestore: boolean;
};
/**
 * Who cannot read one of the user's messages; empty if all can.
 * @param {Names} client
 * @param {Words} t
 * @param {Partial<MessageItem>} message
 */
export function unreadableByText(client: Names, t: Words, { unreadableBy: ids, isDeleted }: Partial<MessageItem>): string;
/**
 * @param {Words} t
 * @param {import("../content.js").ShownFile} file
 */
export function fileLabelOf(t: Words, file: import("../content.js").ShownFile): string;
/**
 * A message without its markup, cut to a preview's length.
 * @param {Words} t
 * @param {Summarised} message
 */
export function summaryOf(t: Words, message: Summarised): string;
/**
 * The summary of a message that has just arrived, as it is now. For an encrypted one, wait for `encryption.decrypt(event)` first.
 * @param {import("../../index.js").Client} client
 * @param {Words} t
 * @param {Event} event
 */
export function summaryOfEvent(client: import("../../index.js").Client, t: Words, event: Event): string;
/**
 * The line below a poll's question, and what else the user must know about it.
 * @param {Words} t
 * @param {import("../polls/index.js").Poll} poll
 */
export function pollTexts(t: Words, { multiple, isClosed, voterCount, isProvisional, isLate, isReset, hasPlainVotes }: import("../polls/index.js").Poll): {
    status: string;
    note: string;
};
/**
 * What precedes the summary of a conversation's newest message, or stands in for it.
 * @param {Names} client
 * @param {Words} t
 * @param {Pick<import("../conversations.js").ConversationRow, "preview" | "isGroup">} chat
 */
export function previewLeadOf(client: Names, t: Words, { preview, isGroup }: Pick<import("../conversations.js").ConversationRow, "preview" | "isGroup">): string;
/**
 * What happened to a group.
 * @param {Names} client
 * @param {Words} t
 * @param {Event} event
 */
export function eventText(client: Names, t: Words, event: Event): string;
/**
 * The text of a row of the type `line`, which may stand for a run of joins and leaves.
 * @param {Names} client
 * @param {Words} t
 * @param {{ event: Event, events?: Event[] }} row
 */
export function lineText(client: Names, t: Words, { event, events }: {
    event: Event;
    events?: Event[];
}): string;
/**
 * Why something was refused. An error's own message is for developers, and never shown.
 * @param {Words} t
 * @param {unknown} error or the `reason` of something that was not sent
 */
export function errorText(t: Words, error: unknown): string;
/**
 * Why not all of a chat's messages notify, for a mark in the list. Empty if they do.
 * @param {{ muted: string, notifyMarks: Record<"mentions" | "nothing", string> }} t
 * @param {{ isMuted: boolean, notify?: import("../../index.js").NotifyChoice }} chat
 */
export function quietText(t: {
    muted: string;
    notifyMarks: Record<"mentions" | "nothing", string>;
}, { isMuted, notify }: {
    isMuted: boolean;
    notify?: import("../../index.js").NotifyChoice;
}): string;
export function votersText(client: Names, t: Words, { voters }: import("../polls/count.js").PollOption): string;
export function pinnedTexts(t: Words, { message, number, count }: import("../pins.js").PinnedBar): {
    title: string;
    link: string | undefined;
    text: string;
};
export type Summarised = Partial<MessageItem> & {
    isBlocked?: boolean;
};
import type { Words } from "./values.js";
import type { MessageItem } from "../../index.js";
import type { Names } from "./names.js";
import type { Event } from "../../index.js";
