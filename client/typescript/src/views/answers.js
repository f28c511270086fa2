// What the screens show of an agent's answer, and what the user can do with it.

import { withoutControls } from "../text/index.js";
import { blocksOf, sourcesOf } from "./answer-parts.js";
import { filesOf, oneLine } from "./content.js";
import { eventsOfRow } from "./following.js";
import { whyReadOnly } from "./read-only.js";

/** @import { Client, Conversation, MessageItem } from "../index.js" */
/** @import { AnswerBlock, Reference } from "./answer-parts.js" */
/** @import { ExpireAt } from "./view.js" */
/** @typedef {NonNullable<MessageItem["answer"]>} Answer */

/**
 * @typedef {object} ShownApproval `approvalText` puts it in words
 * @property {Answer["approvals"][number]} request for `client.answers.decide`
 * @property {"open" | "approved" | "denied" | "expired"} state `expired` also if the request `hasEnded`
 * @property {boolean} isAsked it waits for this user, who gets the two buttons
 * @property {boolean} [isRepeated] the call was approved before, and its result is unknown
 * @property {boolean} canDecide the buttons are enabled, because the whole input is on the device
 */
/**
 * A row's `shownAnswer`, which is drawn in place of its text and files.
 * @typedef {object} ShownAnswer
 * @property {AnswerBlock[]} blocks
 * @property {Reference[]} sources
 * @property {"thinking" | "stopping" | "stopped" | "failed" | "interrupted" | "unanswered" | "empty" | "cutOff" | null} status the line below the
 *   blocks, as a key of the texts' section `answer`
 * @property {boolean} isBusy it is being written, or is about to be
 * @property {boolean} isFolded a later attempt exists
 * @property {boolean} canStop the row has a Stop button. For the user's own question, the composer has it instead
 * @property {boolean} canRetry
 */

/** How long the back end has to start after a retry or a decision, before Retry is offered again. */
const START_WAIT_MS = 15_000;
const PROMPTS_MAX = 6;
const PROMPT_LENGTH_MAX = 200;

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {Answer} answer
 * @param {ExpireAt} expireAt
 * @returns {ShownAnswer}
 */
export function shownAnswerOf(client, conversation, answer, expireAt) {
  const { status, isReplaced, isStopping, requestedAtMs, approvals, parts } = answer;
  const isWriting = status === "writing";
  const mayAct = !isReplaced && !conversation.isInAudience && whyReadOnly(client, conversation) === null;

  function isBefore(/** @type {number} */ atMs) {
    if (isReplaced || client.clock.now() >= atMs) return false;
    expireAt(client.clock.onDevice(atMs));
    return true;
  }
  const isRequested = requestedAtMs !== undefined && isBefore(requestedAtMs + START_WAIT_MS);
  const open = approvals.filter((it) => !it.decision && !it.hasEnded && isBefore(it.expires_at_ms));

  const blocks = blocksOf(parts, {
    isWriting,
    willContinue: status === "waiting" && (isRequested || open.length > 0),
    approvalOf(part) {
      // A provider may reuse an id for a later call. An earlier call with that id matches only a request that is
      // decided.
      const isNewest = parts.findLast((it) => it?.approval?.id === part.approval?.id) === part;
      const isOwn = (/** @type {(typeof approvals)[number]} */ { id, decision }) =>
        id === part.approval?.id && (isNewest || (decision && decision.approved === part.approval.approved));
      const request = approvals.findLast(isOwn);
      if (!request) return undefined;
      const decided = request.decision && (request.decision.approved ? "approved" : "denied");
      const state = decided ?? (open.includes(request) ? "open" : "expired");
      const isAsked = state === "open" && mayAct && request.approvers.includes(client.userId);
      const lacksInput = part.stored || (answer.isPartial && part.input === undefined);
      const wasApproved = approvals.some((it) => it !== request && it.id === request.id && it.decision?.approved);
      return {
        request,
        state,
        isAsked,
        ...(wasApproved && isNewest && part.approval?.requestReason && { isRepeated: true }),
        canDecide: isAsked && !lacksInput,
      };
    },
    attachmentOf({ event, index }) {
      const own = answer.messages.filter(({ id }) => id === event.id);
      const message = client.excerpt(conversation, own).find((it) => it.type === "message");
      const file = message && filesOf(message).find((it) => it.index === index);
      return file && { message, file };
    },
  });
  const [sources, isBusy] = [sourcesOf(parts), isWriting || isRequested];
  const isWithdrawn = conversation.log.find(answer.questionId)?.deleted_at_ms !== undefined;
  const isEmpty = status === "done" && !isBusy && blocks.length + sources.length === 0;
  return {
    ...{ blocks, sources, isBusy, isFolded: isReplaced },
    status: isEmpty ? "empty" : statusOf(answer, blocks, isBusy),
    canStop: mayAct && isWriting && !isStopping && !isForUser(client, conversation, answer),
    canRetry:
      mayAct &&
      !isWithdrawn &&
      !isBusy &&
      open.length === 0 &&
      (status !== "done" || isEmpty || answer.isCutOff === true || requestedAtMs !== undefined),
  };
}

/**
 * @param {Answer} answer
 * @param {AnswerBlock[]} blocks
 * @param {boolean} isBusy
 * @returns {ShownAnswer["status"]}
 */
function statusOf({ status, isStopping, isReplaced, isCutOff, requestedAtMs }, blocks, isBusy) {
  if (status === "writing" && isStopping) return "stopping";
  if (isBusy) return blocks.some(showsProgress) ? null : "thinking";
  if (requestedAtMs !== undefined && !isReplaced) return "unanswered";
  if (isCutOff) return "cutOff";
  return status === "stopped" || status === "failed" || status === "interrupted" ? status : null;
}

const showsProgress = (/** @type {AnswerBlock} */ block) =>
  block.type === "tool" ? block.state === "running" : "isGrowing" in block && block.isGrowing;

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {Answer} answer
 */
const isForUser = (client, { isGroup, log }, { questionId }) =>
  !isGroup || client.isMine(log.find(questionId) ?? { sender_id: "" });

/**
 * The answers that the composer's Stop button ends. In a group, those are the answers to the user's own questions.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {string} [thread]
 */
export function answersToStop(client, conversation, thread) {
  const streams = client.streams.in(conversation, thread);
  if (streams.length === 0 || conversation.isInAudience || whyReadOnly(client, conversation)) return [];
  return client.answers
    .merge(conversation, streams)
    .flatMap((item) => (item.type === "message" && item.answer) || [])
    .filter((answer) => answer.status === "writing" && isForUser(client, conversation, answer));
}

/**
 * Deletes all messages of an answer, also those that its row lacks because they are on another page.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {Answer} answer
 */
export async function deleteAnswer(client, conversation, { questionId, messages, isPartial }) {
  if (isPartial || messages.at(-1)?.answer?.status !== "done") await client.loadUntil(conversation, { id: questionId });
  const replies = client.excerpt(
    conversation,
    conversation.log.events.filter((it) => it.reply_to === questionId),
  );
  const held = client.answers
    .merge(conversation, replies)
    .map(eventsOfRow)
    .find((all) => all.some(({ id }) => id === messages.at(-1)?.id));
  const all = new Map([...messages, ...(held ?? [])].map((it) => [it.id, it]));
  await Promise.all([...all.values()].map((it) => client.erase(conversation, it)));
}

/**
 * The prompts to offer above the composer; a press sends one with `sendApart`. If the conversation ends with an answer
 * that has a `data-suggestions` part, they come from there. Otherwise the app's prompts are offered until the user has
 * written something.
 * @param {Pick<import("./conversations.js").ConversationInfo, "readOnly" | "needsEncryption">} chat
 * @param {import("./messages.js").Messages} messages
 * @param {readonly string[]} [suggestions] the app's
 * @returns {string[]}
 */
export function suggestedPrompts(
  { readOnly, needsEncryption },
  { items, isLoading, hasOlder, error },
  suggestions = [],
) {
  const last = items.findLast((row) => row.type === "message");
  if (readOnly || needsEncryption || isLoading || last?.isStreaming || last?.shownAnswer?.isBusy) return [];
  const blocks = (last?.answer?.status === "done" && !last.isBlocked && last.shownAnswer?.blocks) || [];
  const isNew = !hasOlder && !error && !items.some((row) => row.type === "message" && row.mine);
  const given = blocks.findLast(({ part }) => part.type === "data-suggestions")?.part.data ?? (isNew && suggestions);
  const prompts = (Array.isArray(given) ? given : [])
    .filter((it) => typeof it === "string" && it.length <= PROMPT_LENGTH_MAX)
    .map((it) => oneLine(withoutControls(it)));
  return [...new Set(prompts)].filter(Boolean).slice(0, PROMPTS_MAX);
}
