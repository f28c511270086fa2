/**
 * What a poll adds to its row. Its votes are not among the reactions.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 * @returns {{ poll: Poll, reactions: MessageItem["reactions"] } | undefined}
 */
export function pollFields(client: Client, conversation: Conversation, message: MessageItem): {
    poll: Poll;
    reactions: MessageItem["reactions"];
} | undefined;
/**
 * Chooses an option, or takes back the user's vote for it. It works offline.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem & { poll?: Poll }} message
 * @param {number} index
 */
export function vote(client: Client, conversation: Conversation, { event, poll }: MessageItem & {
    poll?: Poll;
}, index: number): Promise<void>;
/**
 * Ends a poll for good. Its author and admins may.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 */
export function closePoll(client: Client, conversation: Conversation, { event }: MessageItem): Promise<void>;
export function lacksVotes({ isProvisional, listsVoters, voterCount }: Poll): boolean;
/**
 * `hasPlainVotes`: it is in an encrypted chat, and the server sees the votes.
 */
export type Poll = import("./count.js").PollResult & {
    hasPlainVotes: boolean;
};
import type { Client } from "../../index.js";
import type { Conversation } from "../../index.js";
import type { MessageItem } from "../../index.js";
