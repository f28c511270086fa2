// Decides from the log whether a question needs an answer, and what the model must know. Pure.
//
// The webhook says only where to look. So one that is repeated, late or out of order does no harm.

import { APP } from "../ids.js";
import { attemptsOf, foldChunks } from "./chunks.generated.js";

/** @import { Event } from "../types.js" */
/** @import { Chunk, Part } from "./chunks.generated.js" */
/** @typedef {Event & Required<Pick<Event, "answer">>} AnswerMessage */
/**
 * One run of the model.
 * @typedef {object} Plan
 * @property {Event} question
 * @property {number} index of its first message
 * @property {number} askedAtMs
 * @property {AnswerMessage[]} kept the messages that it continues
 * @property {AnswerMessage[]} replaced those of earlier runs that continued the same
 * @property {boolean} [isRetry]
 */

const ASKED_AGAIN = "It was approved before, and may have run.";
const UNFINISHED = new Map([
  ["input-available", "The call was interrupted, and its result is unknown."],
  ["approval-requested", "The call has not run, because nobody has approved it so far."],
  ["approval-responded", "The call was decided, but its result is unknown."],
]);

export const tempIdOf = (/** @type {string} */ questionId, /** @type {number | ""} */ index) =>
  `answer:${questionId}:${index}`;

const isReadable = (/** @type {Event} */ event) =>
  event.kind === "message" && !event.ciphertext && event.deleted_at_ms === undefined;

/** An answer is never a question, so two agents cannot keep each other busy. */
export const isQuestion = (/** @type {Event} */ event, /** @type {string} */ agent) =>
  isReadable(event) && !event.answer && !event.silent && event.sender_id !== agent && event.sender_id !== APP;

/**
 * @param {Event[]} events
 * @param {string} questionId
 * @param {string} agent
 */
export const answersTo = (events, questionId, agent) =>
  /** @type {AnswerMessage[]} */ (
    events.filter((it) => it.kind === "message" && it.answer && it.reply_to === questionId && it.sender_id === agent)
  );

/**
 * @param {Event[]} events the question and all that follow it
 * @param {string} agent
 * @returns {Plan | null} `null` if nothing is due
 */
export function planOf([question, ...later], agent) {
  if (!question) return null;
  const edits = later.filter((it) => it.kind === "edit" && it.message_id === question.id);
  const askedAtMs = (edits.findLast((it) => it.sender_id === question.sender_id) ?? question).created_at_ms;
  const answers = answersTo(later, question.id, agent);
  // A deleted or edited message has lost its `answer`, but still has its key.
  const prefix = tempIdOf(question.id, "");
  const indexOf = (/** @type {Event} */ it) => it.answer?.index ?? Number(it.temp_id.slice(prefix.length));
  const keyed = later.filter((it) => it.sender_id === agent && it.temp_id.startsWith(prefix) && indexOf(it) >= 0);
  const [last] = [...answers, ...keyed].sort((a, b) => indexOf(b) - indexOf(a));
  const anew = { question, index: last ? indexOf(last) + 1 : 0, askedAtMs, kept: [], replaced: [] };
  const [current = []] = attemptsOf(answers);
  // After an approval, an edit is only a correction: the model must not forget what was done.
  const hasActed = current.some(({ answer }) => answer.approvals?.some((it) => it.decision?.approved));
  const isAsked = !last || (askedAtMs > (last.answer?.asked_at_ms ?? last.created_at_ms) && !hasActed);
  if (isAsked && isQuestion(question, agent)) return anew;
  const newest = current.at(-1);
  const isRetry = Boolean(
    newest?.answer.retried_by && (newest === last || Number(newest.edited_at_ms) > last.created_at_ms),
  );
  if (!isRetry && !last?.answer?.approvals?.every((it) => it.decision)) return null;

  // A retry goes on from the last decision.
  const base = current.findLast(({ answer }) => answer.approvals?.some((it) => it.decision));
  if (!base) return anew;
  const replaced = answers.filter((it) => it.answer.index > base.answer.index);
  return { ...anew, kept: current.slice(0, current.indexOf(base) + 1), replaced, isRetry };
}

/**
 * The chunks with which a retry begins. An approval permits one run: its call keeps the result of an earlier run, or
 * else is put to the approvers again. An approval that has expired is denied.
 * @param {Chunk[]} kept
 * @param {Chunk[]} replaced
 * @returns {Chunk[]}
 */
export function carriedOver(kept, replaced) {
  return foldChunks(kept).parts.flatMap(({ state, toolCallId, approval }) => {
    if (state === "approval-requested")
      return { type: "tool-approval-response", approvalId: approval.id, approved: false, reason: "It has expired." };
    if (state !== "approval-responded" || !approval.approved) return [];
    const isOwn = (/** @type {string} */ type) => (/** @type {Chunk} */ it) =>
      it.type === type && it.toolCallId === toolCallId && !it.preliminary;
    const request = kept.findLast(isOwn("tool-approval-request"));
    return (
      replaced.find(isOwn("tool-output-available")) ??
      (request && !request.isAutomatic ? { ...request, reason: ASKED_AGAIN } : [])
    );
  });
}

/**
 * The messages before the question that belong to its context, oldest first. Each entry is a plain message, or the
 * messages of one of the agent's answers, which follows its own question.
 * @param {Event[]} events
 * @param {Event} question
 * @param {string} agent
 * @returns {Event[][]}
 */
export function turnsBefore(events, question, agent) {
  const root = events.find(({ id }) => id === question.thread);
  const firstId = root?.answer && root.sender_id === agent ? root.reply_to : root?.id;
  const isBeside = (/** @type {Event} */ it) => it.thread === question.thread || it.id === firstId;
  // The back end also reads shadowed messages, which the model must not repeat. They take no `message_no`.
  return events
    .filter((it, index) => it.silent || it.message_no > (it.seq === 1 ? 0 : events[index - 1]?.message_no))
    .filter((it) => it.seq < question.seq && isReadable(it) && isBeside(it) && !(it.answer && it.sender_id === agent))
    .flatMap((it) => [[it], ...attemptsOf(answersTo(events, it.id, agent)).slice(0, 1)]);
}

/**
 * Providers refuse empty text, and a tool call without a result.
 * @param {Part[]} parts of an earlier answer
 * @returns {Part[]}
 */
export function settled(parts) {
  return parts.flatMap(({ approval, ...part }) => {
    if (part.state === "input-streaming" || (part.type === "text" && !part.text.trim())) return [];
    if (approval?.approved === false) return { ...part, approval, state: "output-denied" };
    const errorText = UNFINISHED.get(part.state);
    return errorText ? { ...part, state: "output-error", errorText } : { ...part, ...(approval && { approval }) };
  });
}
