// Polls: their state in a row, voting and closing.

import { countVotes, estimateVotes } from "./count.js";
import { CLOSING, pollFormOf, reactionKey } from "./format.js";
import { votesOf } from "./votes.js";

/** @import { Client, Conversation, MessageItem } from "../../index.js" */
/** `hasPlainVotes`: it is in an encrypted chat, and the server sees the votes. @typedef {import("./count.js").PollResult & { hasPlainVotes: boolean }} Poll */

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
  const { event, sender: author, reactions } = message;
  const me = client.userId;
  // A room's window has the sums of reactions, and not each vote.
  const stored = event ? !conversation.isOnlyWatched && votesOf(client, conversation).since(event) : [];
  const unsent = client
    .outgoing(conversation)
    .filter(({ type, state, data }) => type === "dm:react" && state !== "failed" && data.message_id === event?.id)
    .map(
      ({ data: { emoji, change } }) => /** @type {import("./count.js").VoteEvent} */ ({ sender_id: me, emoji, change }),
    );
  const result = stored ? countVotes(form, [...stored, ...unsent], { author, me }) : estimateVotes(form, reactions);
  const own = [CLOSING, ...form.options.map((it) => it.reaction)];
  return {
    poll: { ...result, hasPlainVotes: message.isEncrypted || client.isEncrypted(conversation) },
    reactions: reactions.filter((it) => !own.includes(reactionKey(it.emoji))),
  };
}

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
  const replaced = poll.multiple ? [] : poll.options.filter((it) => it !== option && it.hasReacted);
  const add = ({ reaction } = option) => client.react(conversation, event, reaction);
  const remove = ({ reaction } = option) => client.react(conversation, event, reaction, "remove");
  // The poll may close between two of these. In this order, the old vote or the new one counts then.
  if (option.isChosen) await Promise.all([...replaced, option].map(remove));
  else await Promise.all([option.hasReacted && remove(), add(), ...replaced.map(remove)]);
}

/**
 * Ends the user's own poll for good.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 */
export async function closePoll(client, conversation, { event }) {
  if (event) await client.react(conversation, event, CLOSING);
}
