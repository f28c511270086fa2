// Joins the messages and streams of an agent's answer into one item of the timeline. Pure.

import { attemptsOf, foldChunks } from "./chunks.js";

/** @import { MessageItem, TimelineItem } from "../model/timeline.js" */
/** @import { AnswerInfo, Approval, Event } from "../protocol.js" */
/** @import { Chunk, Part } from "./chunks.js" */

/**
 * @typedef {object} Answer
 * @property {string} questionId
 * @property {string} sender
 * @property {number} index the index of the answer's last message
 * @property {Exclude<AnswerInfo["status"], "continued"> | "writing"} status
 * @property {boolean} isStopping this client has asked for a stop
 * @property {number} [requestedAtMs] when a retry or the last approval decision asked the back end to continue
 * @property {boolean} isReplaced a later attempt exists, or the answer to a later or an edited question has taken its place
 * @property {boolean} [isRepeat] it is not the first attempt
 * @property {boolean} [isCutOff] the model ran into its length limit or a content filter, or its stream broke off
 * @property {boolean} isPartial its first messages are not on the device
 * @property {Event[]} messages those that are stored
 * @property {(Approval & { messageId: string, hasEnded?: boolean })[]} approvals `hasEnded`: the asker has written again before a decision
 * @property {Part[]} parts as in the AI SDK's `UIMessage`. One with `stored: { event, index }` has its value in that attachment
 * @property {any} [metadata]
 */
/**
 * A message of an answer, either stored or still streaming.
 * @typedef {{ reply_to: string, parts?: string, answer: Omit<AnswerInfo, "asked_at_ms"> }} AnswerMessage
 */
/** @typedef {AnswerMessage & { item: MessageItem }} Piece */
/**
 * @typedef {object} Lookups
 * @property {(messages: Event[], open?: AnswerMessage) => Chunk[]} chunksOf
 * @property {(questionId: string, sender: string) => boolean} isStopping
 * @property {(questionId: string, sender: string) => number} newestIndex the answer's highest index, including messages
 *   that are not among the items
 * @property {(questionId: string) => number} lastDeltaAtMs by the device's clock
 * @property {(serverMs: number) => number} onDevice
 * @property {(message: Event) => boolean} isFollowed whether its answer has got a message since its last edit, even a deleted one
 * @property {Set<string>} superseded
 * @property {(message: Event, approval: Approval) => boolean} hasEnded
 * @property {TimelineItem[]} others more messages of the same answers. They complete an item, but get no row of their
 *   own
 */

/**
 * When a message is full, the answer's next stream starts at once. If none starts within this time, the writer is
 * considered dead.
 */
const CONTINUATION_MS = 20_000;
const CUT_OFF = ["length", "content-filter", "error"];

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
        // A thread or reactions belong to one particular message. A message that has any therefore keeps a collapsed
        // row.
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

/** Whether this is an earlier, silent message of a deleted answer. Only the answer's last message gets a row. */
const isDeletedPiece = (/** @type {TimelineItem} */ item) =>
  item.type === "message" &&
  item.isDeleted &&
  item.isSilent &&
  !item.event?.replies &&
  /^answer:\w{26}:\d+$/.test(item.event?.temp_id ?? "");

/**
 * @param {Piece[]} pieces
 * @param {MessageItem} item the timeline item that the joined answer replaces
 * @param {Lookups} lookups
 * @returns {MessageItem & { answer: Answer }}
 */
function joined(pieces, item, lookups) {
  const {
    item: { event },
    reply_to: questionId,
    answer: last,
  } = pieces[pieces.length - 1];
  // A stream may arrive before the previous stream's message is stored. It stays hidden until then.
  const open = pieces.find((it) => !it.item.event);
  const shown = open ? pieces.slice(0, pieces.indexOf(open) + 1) : pieces;
  const messages = shown.flatMap((it) => it.item.event ?? []);
  const chunks = lookups.chunksOf(messages, open);
  const { parts, metadata } = foldChunks(chunks);
  const approvals = messages.flatMap((message) =>
    (message.answer?.approvals ?? []).map((it) => ({
      ...it,
      messageId: message.id,
      ...(!it.decision && lookups.hasEnded(message, it) && { hasEnded: true }),
    })),
  );
  const content = shown.map((it) => it.item.text ?? "").join("");
  const newestIndex = lookups.newestIndex(questionId, item.sender);
  // An answer stays on screen if one of its tool calls was approved, or can still be approved.
  const isSuperseded = lookups.superseded.has(messages[0]?.id) && approvals.every((it) => it.hasEnded);
  const isReplaced = (newestIndex > last.index && last.status !== "continued") || isSuperseded;
  const storedAtMs = event ? lookups.onDevice(event.created_at_ms) : Infinity;
  const activeAtMs = Math.max(storedAtMs, lookups.lastDeltaAtMs(questionId));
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
      approvals,
      ...(pieces[0].answer.index > 0 && pieces[0].answer.after === undefined && { isRepeat: true }),
      ...(status === "done" &&
        CUT_OFF.includes(chunks.findLast((it) => it.type === "finish")?.finishReason) && { isCutOff: true }),
      parts: content && !parts.some((it) => it.type === "text") ? [...parts, { type: "text", text: content }] : parts,
    },
  };
}

/**
 * Adjusts an item to its neighbours. An answer is never grouped with other messages. It does not quote its question if
 * that is directly above it, or directly above its earlier attempt.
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
