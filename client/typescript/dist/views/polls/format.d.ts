/**
 * The message for a new poll. Empty options are left out. Throws `poll_incomplete`, `poll_duplicate` or `too_long`.
 * @param {{ question: string, options: string[], multiple?: boolean }} poll
 * @returns {NewMessage}
 */
export function pollMessage({ question, options, multiple }: {
    question: string;
    options: string[];
    multiple?: boolean;
}): NewMessage;
/**
 * `undefined` unless the message has the type and the form of a poll. Any other text is shown as it is.
 * @param {Partial<MessageItem>} message
 * @returns {PollForm | undefined}
 */
export function pollFormOf(message: Partial<MessageItem>): PollForm | undefined;
/** The reaction that closes a poll. */
export const CLOSING: "\uD83D\uDCCA\uD83D\uDD12";
export namespace POLL_LIMITS {
    let options: number;
    let questionLength: number;
    let optionLength: number;
}
export function reactionKey(emoji: string): string;
export type PollForm = {
    question: string;
    options: {
        text: string;
        reaction: string;
    }[];
    multiple: boolean;
};
import type { NewMessage } from "../../index.js";
import type { MessageItem } from "../../index.js";
