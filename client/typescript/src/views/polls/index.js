// Polls: their state in a row, voting and closing.

import { isVote } from "../../model/revise.js";
import { countVotes, estimateVotes, resultOf } from "./count.js";
import { CLOSING, pollFormOf, reactionKey } from "./format.js";
import { votesOf } from "./votes.js";

/** @import { Client, Conversation, MessageItem } from "../../index.js" */
/** `hasPlainVotes`: it is in an encrypted chat, and the server sees the votes. @typedef {import("./count.js").PollResult & { hasPlainVotes: boolean }} Poll */

/**
 * The most voters for which names are listed. Names come from replaying the log after each vote, which is too slow for
 * a larger poll.
 */
const LISTED_VOTERS_MAX = 1_000;

/**
 * What a poll adds to its row. Its votes are not among the reactions.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 * @returns {{ poll: Poll, reactions: MessageItem["reactions"] } | undefined}
 */
export function pollFields(client, conversation, message) {
  const form = pollFormOf(message);
  if (!form) return undefined;
  const result = currentResult(client, conversation, message, form);
  const own = [CLOSING, ...form.options.map((it) => it.reaction)];
  return {
    poll: { ...result, hasPlainVotes: message.isEncrypted || client.isEncrypted(conversation) },
    reactions: message.reactions.filter((it) => !own.includes(reactionKey(it.emoji))),
  };
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 * @param {import("./format.js").PollForm} form
 * @returns {import("./count.js").PollResult}
 */
function currentResult(client, conversation, { event, sender: author, reactions, failures }, form) {
  const me = client.userId;
  const unsent = client
    .outgoing(conversation)
    .filter(({ type, state, data }) => type === "dm:react" && state !== "failed" && data.message_id === event?.id)
    .map(
      ({ data: { emoji, change } }) => /** @type {import("./count.js").VoteEvent} */ ({ sender_id: me, emoji, change }),
    );
  // A room's window has the sums of reactions, and not each vote.
  const replays = !conversation.isOnlyWatched && (event?.poll?.voters ?? 0) <= LISTED_VOTERS_MAX;
  const stored = event ? replays && votesOf(client, conversation).since(event) : [];
  const replayed = stored && countVotes(form, [...stored, ...unsent], { author, me });
  const hasBegun = event?.reactions?.some(({ emoji }) => isVote(emoji) || reactionKey(emoji) === CLOSING);
  if (!event?.poll && hasBegun) return replayed || estimateVotes(form, reactions);

  const result = resultOf(form, event ?? {}, unsent);
  const isLate = result.isClosed && failures.some(({ data }) => isVote(data.emoji ?? ""));
  if (!replayed) return { ...result, isLate };
  const options = result.options.map((option, index) => ({ ...option, voters: replayed.options[index].voters }));
  return { ...result, options, isLate, listsVoters: true };
}

/** Whether a member needs the events since this poll, for its result or its voters' names. */
export const lacksVotes = (/** @type {Poll} */ { isProvisional, listsVoters, voterCount }) =>
  isProvisional || (!listsVoters && voterCount > 0 && voterCount <= LISTED_VOTERS_MAX);

/**
 * Chooses an option, or takes back the user's vote for it. It works offline.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem & { poll?: Poll }} message
 * @param {number} index
 */
export async function vote(client, conversation, { event, poll }, index) {
  const option = poll?.options[index];
  if (!event || !poll || !option || poll.isClosed) return;
  const others = poll.multiple ? [] : poll.options.filter((it) => it !== option && it.hasReacted);
  const add = ({ reaction } = option) => client.react(conversation, event, reaction);
  const remove = ({ reaction } = option) => client.react(conversation, event, reaction, "remove");
  if (option.isChosen) await Promise.all([...others, option].map(remove));
  else await Promise.all([option.hasReacted && remove(), add()]);
}

/**
 * Ends a poll for good. Its author and admins may.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 */
export async function closePoll(client, conversation, { event }) {
  if (event) await client.react(conversation, event, CLOSING);
}
