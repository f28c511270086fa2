// Decides from the log whether a question needs an answer, and where the run starts. Pure.
//
// A webhook only identifies the question, so a repeated, late or reordered webhook does no harm.

import { isDeepStrictEqual } from "node:util";
import { APP } from "../ids.js";
import { attemptsOf, foldChunks } from "./chunks.generated.js";
import { isBeside } from "./turns.generated.js";

/** @import { Event } from "../types.js" */
/** @import { Chunk } from "./chunks.generated.js" */
/** @typedef {Event & Required<Pick<Event, "answer">>} AnswerMessage */
/**
 * One run of the model.
 * @typedef {object} Plan
 * @property {Event} question
 * @property {string} turnId the id of the turn's first message
 * @property {number} index the index of the run's first message in the answer
 * @property {number} askedAtMs the run answers what the asker wrote up to this time
 * @property {AnswerMessage[]} kept the answer's messages that the run continues
 * @property {AnswerMessage[]} replaced the messages that earlier runs wrote after `kept`
 * @property {AnswerMessage[][]} rivals the turn's other attempts that have had an approval, and so may have run the same call
 * @property {boolean} [isRetry]
 * @property {boolean} [followsDecision] an earlier answer to the asker has just had its approvals decided, and has not
 *   resumed yet
 */

/** A turn begins at most `TURN_EVENTS` events before a question, and has no pause longer than `TURN_PAUSE_MS`. */
export const TURN_EVENTS = 50;
const TURN_PAUSE_MS = 600_000;
const DECISION_AGE_MS = 60_000;
const ASKED_AGAIN = "It was approved before, and may have run.";

export const tempIdOf = (/** @type {string} */ questionId, /** @type {number | ""} */ index) =>
  `answer:${questionId}:${index}`;

export const isReadable = (/** @type {Event} */ event) =>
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
 * @param {Event[]} events from `TURN_EVENTS` before the question to the end
 * @param {Event} question
 * @param {string} agent
 * @param {{ isAlone: boolean }} mode whether each question gets an answer of its own
 * @returns {Plan | null} `null` if nothing is due
 */
export function planOf(events, question, agent, { isAlone }) {
  const asked = isAlone
    ? [question]
    : events.filter((it) => it.kind === "message" && !it.silent && isBeside(it, question));
  const others = asked.flatMap((it) => (it === question ? [] : answersTo(events, it.id, agent)));
  const coveredMs = Math.max(...others.map((it) => it.answer.asked_at_ms));
  const answers = answersTo(events, question.id, agent);
  // A deleted or edited message has lost its `answer`, but its `temp_id` still identifies it.
  const prefix = tempIdOf(question.id, "");
  const indexOf = (/** @type {Event} */ it) => it.answer?.index ?? Number(it.temp_id.slice(prefix.length));
  const keyed = events.filter((it) => it.sender_id === agent && it.temp_id.startsWith(prefix) && indexOf(it) >= 0);
  const [last] = [...answers, ...keyed].sort((a, b) => indexOf(b) - indexOf(a));
  const burst = asked.filter((it) => it.seq >= question.seq);
  /** @type {Plan} */
  const anew = {
    question,
    turnId: firstOfTurn(events, asked, question, agent).id,
    index: last ? indexOf(last) + 1 : 0,
    askedAtMs: Math.max(...burst.map((it) => writtenAtMs(events, it))),
    kept: [],
    replaced: [],
    rivals: [],
    followsDecision: others.some((it) => isAboutToGoOn(it, others, question)),
  };
  const [current = []] = attemptsOf(answers);
  // After an approval, an edit is only a correction: the model must not forget what was done.
  const hasActed = current.some(isApproved);
  const answeredMs = Math.max(coveredMs, last ? (last.answer?.asked_at_ms ?? last.created_at_ms) : -Infinity);
  if (writtenAtMs(events, question) > answeredMs && !hasActed && isQuestion(question, agent)) return anew;
  const newest = current.at(-1);
  const retriedAtMs = Number(newest?.edited_at_ms);
  const isRetry = Boolean(newest?.answer.retried_by && (newest === last || retriedAtMs > last.created_at_ms));
  if (!isRetry && !(last?.answer && isDecided(last.answer))) return null;

  // A retry resumes after the last approval decision.
  const base = current.findLast(({ answer }) => answer.approvals?.some((it) => it.decision));
  const askedAtMs = isRetry ? Math.max(anew.askedAtMs, retriedAtMs) : Number(base?.answer.asked_at_ms);
  if (!base) return retriedAtMs > coveredMs ? { ...anew, askedAtMs } : null;
  const replaced = answers.filter((it) => it.answer.index > base.answer.index);
  const kept = current.slice(0, current.indexOf(base) + 1);
  const rivals = asked
    .flatMap((it) => wholeAttemptsOf(answersTo(events, it.id, agent)))
    .filter((attempt) => attempt[0] !== kept[0] && attempt.some(isApproved))
    .filter(([{ reply_to }]) =>
      asked.some((it) => it.id === reply_to && firstOfTurn(events, asked, it, agent).id === anew.turnId),
    );
  return { ...anew, askedAtMs, kept, replaced, rivals, isRetry, followsDecision: false };
}

/** Like `attemptsOf`, but an attempt also has the first messages that it shares with a later one. */
function wholeAttemptsOf(/** @type {AnswerMessage[]} */ answers) {
  return attemptsOf(answers).map((attempt) => {
    for (const message of answers.toReversed())
      if (message.answer.index === attempt[0].answer.after) attempt.unshift(message);
    return attempt;
  });
}

const isApproved = (/** @type {AnswerMessage} */ { answer }) => answer.approvals?.some((it) => it.decision?.approved);

const isDecided = (/** @type {AnswerMessage["answer"]} */ { approvals }) =>
  Boolean(approvals?.every((it) => it.decision));

/**
 * @param {Event[]} events
 * @param {Event} message
 */
function writtenAtMs(events, message) {
  const isEdit = (/** @type {Event} */ it) => it.kind === "edit" && it.message_id === message.id;
  return (events.findLast((it) => isEdit(it) && it.sender_id === message.sender_id) ?? message).created_at_ms;
}

/**
 * @param {AnswerMessage} message
 * @param {AnswerMessage[]} all
 * @param {Event} question
 */
const isAboutToGoOn = ({ answer, reply_to, edited_at_ms = 0 }, all, question) =>
  isDecided(answer) &&
  edited_at_ms > question.created_at_ms - DECISION_AGE_MS &&
  !all.some((it) => it.reply_to === reply_to && it.answer.index > answer.index);

/**
 * A turn is a run of the asker's messages with no finished answer between them. That depends only on positions in the log,
 * so every process finds the same first message, also later.
 * @param {Event[]} events
 * @param {Event[]} asked
 * @param {Event} question
 * @param {string} agent
 */
function firstOfTurn(events, asked, question, agent) {
  let first = question;
  for (const event of events.filter((it) => it.seq < question.seq && it.seq >= question.seq - TURN_EVENTS).reverse()) {
    if (first.created_at_ms - event.created_at_ms > TURN_PAUSE_MS) break;
    const isAnswer = event.sender_id === agent && asked.some(({ id }) => event.temp_id.startsWith(tempIdOf(id, "")));
    if (isAnswer && !event.silent) break;
    if (asked.includes(event)) first = event;
  }
  return first;
}

/**
 * The chunks that a retry starts with. An approval permits one run of its call, so the retry reuses the earlier result
 * or asks the approvers again. An expired request counts as denied.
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
 * The results for approved calls that another attempt in the turn has already run with the same input.
 * @param {Chunk[]} kept
 * @param {Chunk[][]} rivals
 * @returns {Chunk[]}
 */
export function knownResults(kept, rivals) {
  const finished = rivals
    .flatMap((chunks) => foldChunks(chunks).parts)
    .filter((it) => it.state === "output-available" && !it.preliminary);
  return foldChunks(kept).parts.flatMap(({ type, toolName, input, state, toolCallId, approval }) => {
    if (state !== "approval-responded" || !approval.approved) return [];
    const same = finished.find((it) => isDeepStrictEqual([it.type, it.toolName, it.input], [type, toolName, input]));
    return same ? { type: "tool-output-available", toolCallId, output: same.output } : [];
  });
}
