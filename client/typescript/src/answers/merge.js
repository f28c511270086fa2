// Joins the messages and streams of an agent's answer into one item of the timeline. Pure.

import { attemptsOf, foldChunks } from "./chunks.js";

/** @import { MessageItem, TimelineItem } from "../model/timeline.js" */
/** @import { AnswerInfo, Approval, Event } from "../protocol.js" */
/** @import { Chunk, Part } from "./chunks.js" */

/**
 * @typedef {object} Answer
 * @property {string} questionId
 * @property {string} sender
 * @property {number} index that of its last message
 * @property {Exclude<AnswerInfo["status"], "continued"> | "writing"} status
 * @property {boolean} isStopping this client has asked for a stop
 * @property {number} [requestedAtMs] since when the back end is due to go on, after a retry or the last decision
 * @property {boolean} isReplaced a later attempt exists
 * @property {boolean} isPartial its first messages are not on the device
 * @property {Event[]} messages those that are stored
 * @property {(Approval & { messageId: string })[]} approvals
 * @property {Part[]} parts as in the AI SDK's `UIMessage`. One with `stored: { event, index }` has its value in that attachment
 * @property {any} [metadata]
 */
/**
 * A stored or open message of an answer.
 * @typedef {{ reply_to: string, parts?: string, answer: Omit<AnswerInfo, "asked_at_ms"> }} AnswerMessage
 */
/** @typedef {AnswerMessage & { item: MessageItem }} Piece */
/**
 * @typedef {object} Lookups
 * @property {(messages: Event[], open?: AnswerMessage) => Chunk[]} chunksOf
 * @property {(questionId: string, sender: string) => boolean} isStopping
 * @property {(questionId: string, sender: string) => number} newestIndex also of the messages that are not among the items
 * @property {(questionId: string) => number} lastDeltaAtMs
 * @property {(message: Event) => boolean} isFollowed whether its answer has got a message since its last edit, even a deleted one
 * @property {TimelineItem[]} others more messages of the same answers. They complete an item, and get no place
 */

/** A full message is followed by a stream at once. After this time without one, the writer is gone. */
const CONTINUATION_MS = 20_000;

/**
 * @param {TimelineItem[]} items
 * @param {Lookups} lookups
 * @returns {TimelineItem[]}
 */
export function mergeAnswers(items, lookups) {
  /** @type {Map<string, Piece[]>} */
  const questions = new Map();
  for (const item of [...items, ...lookups.others]) {
    if (item.type !== "message" || item.isDeleted || item.answer) continue;
    const { reply_to, parts, answer } = item.openAnswer ?? item.event ?? {};
    if (!answer || !reply_to) continue;
    const key = `${reply_to}-${item.sender}`;
    questions.set(key, [...(questions.get(key) ?? []), { reply_to, parts, answer, item }]);
  }
  if (questions.size === 0 && !items.some(isDeletedPiece)) return items;

  /** @type {Map<TimelineItem, MessageItem[]>} */
  const replacements = new Map();
  for (const [key, pieces] of questions) {
    for (const attempt of attemptsOf(pieces)) {
      const [last, ...earlier] = attempt.filter((it) => !lookups.others.includes(it.item)).reverse();
      if (!last) continue;
      replacements.set(last.item, [
        { ...joined(attempt, last.item, lookups), key: `answer-${key}-${attempt[0].answer.index}` },
      ]);
      for (const piece of earlier) {
        // A thread and reactions belong to one message, which then keeps a folded row.
        const { item } = piece;
        const own = item.event?.replies || item.reactions.length > 0 ? [joined([piece], item, lookups)] : [];
        replacements.set(
          item,
          own.map((it) => ({ ...it, answer: { ...it.answer, isReplaced: true } })),
        );
      }
    }
  }
  return items.flatMap((item) => replacements.get(item) ?? (isDeletedPiece(item) ? [] : item)).map(besideNeighbours);
}

/** The last message of a deleted answer stands for the silent ones before it. */
const isDeletedPiece = (/** @type {TimelineItem} */ item) =>
  item.type === "message" &&
  item.isDeleted &&
  item.isSilent &&
  !item.event?.replies &&
  /^answer:\w{26}:\d+$/.test(item.event?.temp_id ?? "");

/**
 * @param {Piece[]} pieces
 * @param {MessageItem} item the one whose place it takes
 * @param {Lookups} lookups
 * @returns {MessageItem & { answer: Answer }}
 */
function joined(pieces, item, lookups) {
  const {
    item: { event },
    reply_to: questionId,
    answer: last,
  } = pieces[pieces.length - 1];
  // A stream may overtake the end of the one before it, and must wait for that.
  const open = pieces.find((it) => !it.item.event);
  const shown = open ? pieces.slice(0, pieces.indexOf(open) + 1) : pieces;
  const messages = shown.flatMap((it) => it.item.event ?? []);
  const { parts, metadata } = foldChunks(lookups.chunksOf(messages, open));
  const content = shown.map((it) => it.item.text ?? "").join("");
  const newestIndex = lookups.newestIndex(questionId, item.sender);
  const isReplaced = newestIndex > last.index && last.status !== "continued";
  // The device's clock may be ahead of the server's.
  const activeAtMs = event ? Math.max(event.created_at_ms, lookups.lastDeltaAtMs(questionId)) : Infinity;
  const isOverdue = Date.now() - activeAtMs > CONTINUATION_MS;
  const unfinished = newestIndex > last.index ? "done" : isOverdue ? "interrupted" : "writing";
  const status = last.status === "continued" ? unfinished : last.status;
  const isRequested = !isReplaced && (last.retried_by || last.approvals?.every((it) => it.decision));
  return {
    ...item,
    text: content || undefined,
    isEdited: false,
    isStreaming: status === "writing",
    attachments: [],
    ...(item.files && { files: [] }),
    quote: item.quote ?? { id: questionId, event: null },
    failures: pieces.flatMap((it) => it.item.failures),
    answer: {
      ...{ questionId, sender: item.sender, index: last.index, status, isReplaced, messages, metadata },
      isStopping: status === "writing" && lookups.isStopping(questionId, item.sender),
      isPartial: pieces[0].answer.after !== undefined,
      requestedAtMs: isRequested && event && !lookups.isFollowed(event) ? event.edited_at_ms : undefined,
      approvals: messages.flatMap(({ id, answer }) => answer?.approvals?.map((it) => ({ ...it, messageId: id })) ?? []),
      parts: content && !parts.some((it) => it.type === "text") ? [...parts, { type: "text", text: content }] : parts,
    },
  };
}

/**
 * An answer is a group of its own, and does not quote a question that is right above it or above its earlier attempt.
 * @param {TimelineItem} item
 * @param {number} index
 * @param {TimelineItem[]} items
 */
function besideNeighbours(item, index, items) {
  if (item.type !== "message") return item;
  const [above, below] = [items[index - 1], items[index + 1]].map((it) => (it?.type === "message" ? it : undefined));
  if (item.answer) {
    const previous = above ?? items.slice(0, index).findLast((it) => it.type === "message");
    const isNear = (previous?.answer?.questionId ?? previous?.event?.id) === item.answer.questionId;
    return { ...item, startsGroup: true, endsGroup: true, quote: isNear ? null : item.quote };
  }
  const isApart = (/** @type {MessageItem | undefined} */ it) => it?.sender !== item.sender || it.answer !== undefined;
  return { ...item, startsGroup: item.startsGroup || isApart(above), endsGroup: item.endsGroup || isApart(below) };
}
