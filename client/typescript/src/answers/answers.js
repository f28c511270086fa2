// Agents' answers: assembles them from their messages, stops and retries them, and approves their tool calls.

import { patiently, report, sleep } from "../client/patience.js";
import { failure } from "../errors.js";
import { newUlid } from "../model/ids.js";
import { WITHOUT_BACK_END_FIELDS, keptByEdit } from "../model/revise.js";
import { excerpt } from "../model/timeline.js";
import { decisionChunks, readChunk, readChunks } from "./chunks.js";
import { mergeAnswers } from "./merge.js";
import { isBeside, supersededIn } from "./turns.js";

/** @import { Conversation } from "../model/conversation.js" */
/** @import { TimelineItem } from "../model/timeline.js" */
/** @import { Event } from "../protocol.js" */
/** @import { Chunk } from "./chunks.js" */
/** @import { Answer, AnswerMessage } from "./merge.js" */

/** A stop is repeated, because the server forgets it in a failover, and ignores it before the answer has begun. */
const STOP_INTERVAL_MS = 500;
const STOP_TIMEOUT_MS = 20_000;

export class Answers {
  #core;
  /** @type {WeakMap<Event, Chunk[]>} each message's parsed chunks, including values loaded from its files */
  #chunks = new WeakMap();
  /** @type {Set<{ questionId: string, sender?: string }>} */
  #stops = new Set();
  /** @type {WeakSet<Event>} */
  #completed = new WeakSet();

  /** @param {import("../client/core.js").Core} core */
  constructor(core) {
    this.#core = core;
  }

  /**
   * Joins each answer's messages and streams into one item with `answer`, at the position of the last one.
   * @param {Conversation} conversation
   * @param {TimelineItem[]} items
   */
  merge(conversation, items) {
    /** @type {ReturnType<typeof messagesIn> | undefined} */
    let known;
    const { events } = conversation.log;
    const given = items.flatMap((it) => (it.type === "message" && it.event?.answer ? it.event : []));
    const [ids, questions] = [new Set(given.map((it) => it.id)), new Set(given.map((it) => it.reply_to))];
    const others = events.filter(
      (it) => it.answer && it.kind === "message" && questions.has(it.reply_to) && !ids.has(it.id),
    );
    return mergeAnswers(items, {
      others: excerpt(others, conversation, [], { me: this.#core.userId, dayOf: () => 0 }),
      superseded: given.length > 0 ? this.supersededIn(conversation) : new Set(),
      hasEnded: (message, approval) => hasEnded(conversation, message, approval),
      isFollowed: ({ seq, reply_to, sender_id, edited_at_ms = 0 }) =>
        events.some(
          (it) =>
            it.seq > seq &&
            it.created_at_ms >= edited_at_ms &&
            it.sender_id === sender_id &&
            it.temp_id.startsWith(`answer:${reply_to}:`),
        ),
      lastDeltaAtMs: (id) => this.#core.streams.lastDeltaAtMs(id),
      onDevice: (serverMs) => this.#core.clock.onDevice(serverMs),
      chunksOf: (messages, open) => this.chunksOf(messages, open),
      isStopping: (id, sender) =>
        [...this.#stops].some((it) => it.questionId === id && (it.sender ?? sender) === sender),
      newestIndex: (id, sender) => {
        const own = (known ??= messagesIn(this.#core, conversation)).filter((it) => answers(it, id, sender));
        return Math.max(...own.map((it) => it.answer?.index ?? 0));
      },
    });
  }

  /** The ids of the questions and answers that an edit, a retry or a later message has taken out of the dialogue. */
  supersededIn(/** @type {Conversation} */ { id, log }) {
    const open = this.#core.streams.answersIn(id).flatMap(({ sender_id, reply_to, answer }) => {
      const question = log.find(reply_to);
      // A stream has no `asked_at_ms`, so derive it. The answer to an edit or a retry covers all earlier messages.
      const asked_at_ms = answer.index > 0 || question?.edited_at_ms ? Infinity : Number(question?.created_at_ms);
      return {
        id: "",
        seq: Infinity,
        created_at_ms: Infinity,
        sender_id,
        reply_to,
        answer: { ...answer, asked_at_ms },
      };
    });
    return supersededIn([...log.events.filter((it) => it.kind === "message"), ...open]);
  }

  /**
   * The chunks of an answer's stored messages, and of the one that is being written.
   * @param {Event[]} messages
   * @param {AnswerMessage} [open]
   */
  chunksOf(messages, open) {
    // A chunk's file can be read only once its message is stored. A stream can arrive before the approval that started
    // it, so its chunks wait for that decision.
    const { approvals = [], retried_by } = messages.at(-1)?.answer ?? {};
    const live = retried_by || approvals.every((it) => it.decision) ? readChunks(open?.parts) : [];
    const stored = messages.flatMap((it) => this.#read(it));
    return [...stored, ...live.filter((it) => it.attachment === undefined).map((it) => located(it))];
  }

  #read(/** @type {Event} */ message) {
    const chunks = this.#chunks.get(message) ?? [
      ...readChunks(message.parts).map((it) => located(it, message)),
      ...decisionChunks(message.answer ?? {}),
    ];
    this.#chunks.set(message, chunks);
    return chunks;
  }

  /**
   * Loads the history back to the question of an answer that `isPartial`, once.
   * @param {Conversation} conversation
   * @param {Answer} answer
   */
  complete(conversation, { isPartial, questionId, messages: [first] }) {
    if (!isPartial || !first || this.#completed.has(first) || !this.#core.connection.isOnline) return;
    this.#completed.add(first);
    this.#core.history.loadUntil(conversation, { id: questionId }).catch((error) => report("history", error));
  }

  /**
   * Fetches the tool results and other values that were too large for their message.
   * @param {Conversation} conversation
   * @param {Pick<Answer, "messages">} answer
   */
  async load(conversation, { messages }) {
    for (const message of messages) {
      const chunks = this.#read(message);
      for (const [place, { type, stored }] of chunks.entries()) {
        if (!stored || type === "file") continue;
        const path = `/v1/conversations/${conversation.id}/messages/${message.seq}/attachments/${stored.index}`;
        const pushed = conversation.room?.linkOf(message.attachments?.[stored.index].key ?? "");
        const url = pushed || (await this.#core.rest.request("GET", path)).url;
        const chunk = readChunk(await this.#core.rest.download(url));
        if (!chunk) throw failure("failed", "the file does not hold a part of an answer");
        chunks[place] = located(chunk);
        this.#core.changed();
      }
    }
  }

  /**
   * Stops the answer to a question, even if it has not begun yet. Resolves once the server has the request.
   * @param {Conversation} conversation
   * @param {{ questionId: string, sender?: string }} answer
   */
  async stop(conversation, { questionId, sender }) {
    const [core, stop] = [this.#core, { questionId, sender }];
    const data = { conversation_id: conversation.id, question_id: questionId, sender_id: sender };
    const send = () => patiently(() => core.connection.request("answer:stop", data));
    const own = () => messagesIn(core, conversation).filter((it) => answers(it, questionId, sender));
    const countEnded = () => own().filter((it) => it.answer?.status !== "continued").length;
    const [ended, endMs] = [countEnded(), Date.now() + STOP_TIMEOUT_MS];
    const forget = () => this.#stops.delete(stop) && core.changed();
    const repeat = async () => {
      for (;;) {
        await sleep(STOP_INTERVAL_MS);
        if (!this.#stops.has(stop) || countEnded() > ended || Date.now() > endMs) return;
        await send().catch((error) => report("answer:stop", error));
      }
    };
    this.#stops.add(stop);
    core.changed();
    const first = send();
    first.then(repeat).then(forget, forget);
    await first;
  }

  /**
   * Asks the back end for another attempt. The attempt continues from the last approval decision, if there is one.
   * @param {Conversation} conversation
   * @param {Partial<Answer> & { questionId: string }} answer
   */
  async retry(conversation, { questionId, sender }) {
    const core = this.#core;
    for (const stop of this.#stops) if (stop.questionId === questionId) this.#stops.delete(stop);
    const question = await core.history.loadUntil(conversation, { id: questionId });
    const last = conversation.log.events.findLast((it) => it.kind === "message" && answers(it, questionId, sender));
    if (last) await this.#respond(conversation, "answer:retry", { message_id: last.id });
    else if (question) {
      // No message of the answer was stored: its writer and the node that owned the conversation both crashed. An edit
      // with the same content asks the question again.
      const { content, mentions } = question;
      const same = { ...keptByEdit(question), content, mentions, ...WITHOUT_BACK_END_FIELDS };
      await core.about(conversation, question, "dm:edit", same);
    } else throw failure("not_found", "the question is too far back");
    core.streams.dropExpired(questionId);
  }

  /**
   * Approves or denies a tool call. It needs a connection. Rejects with `conflict` if somebody has decided first.
   * @param {Conversation} conversation
   * @param {{ id: string, messageId: string }} approval
   * @param {boolean} approved
   */
  decide(conversation, { id, messageId }, approved) {
    return this.#respond(conversation, "answer:decide", { message_id: messageId, approval_id: id, approved });
  }

  /**
   * @param {Conversation} conversation
   * @param {string} type
   * @param {object} fields
   */
  async #respond(conversation, type, fields) {
    const core = this.#core;
    const seen_seq = core.unreadable.sendableSeq(conversation);
    const data = { conversation_id: conversation.id, temp_id: newUlid(Date.now(), core.random), seen_seq, ...fields };
    core.intake.take((await patiently(() => core.connection.request(type, data))).message);
    core.changed();
  }
}

/**
 * Whether an approval request has ended, by the server's rules. An edit of the question ends every request. A further
 * message from the asker ends the requests that the asker could approve.
 * @param {Conversation} conversation
 * @param {Event} message
 * @param {import("../protocol.js").Approval} approval
 */
function hasEnded({ log }, { seq, reply_to = "", answer }, { approvers }) {
  const question = log.find(reply_to);
  if (!question) return false;
  const isNew = (/** @type {Event} */ it) => it.seq > seq || it.created_at_ms > Number(answer?.asked_at_ms);
  const ends = (/** @type {Event} */ it) =>
    it.kind === "edit"
      ? it.message_id === question.id
      : it.kind === "message" && !it.silent && !it.answer && isBeside(it, question) && approvers.includes(it.sender_id);
  return log.events.some((it) => it.seq > question.seq && it.sender_id === question.sender_id && isNew(it) && ends(it));
}

/**
 * The stored and the open messages of all answers that the client holds.
 * @param {import("../client/core.js").Core} core
 * @param {Conversation} conversation
 * @returns {(Partial<AnswerMessage> & { sender_id: string })[]}
 */
const messagesIn = ({ streams }, { id, log }) => [
  ...log.events.filter((it) => it.kind === "message" && it.answer),
  ...streams.answersIn(id),
];

/**
 * @param {Partial<AnswerMessage> & { sender_id: string }} message
 * @param {string} questionId
 */
const answers = ({ answer, reply_to, sender_id }, questionId, sender = sender_id) =>
  answer !== undefined && reply_to === questionId && sender_id === sender;

/**
 * Replaces a chunk's `attachment` index by `stored`, which locates the file. A `stored` that the sender supplied is
 * dropped.
 * @param {Chunk} chunk
 * @param {Event} [event]
 * @returns {Chunk}
 */
function located({ attachment: index, ...chunk }, event) {
  delete chunk.stored;
  return Number.isInteger(index) && event?.attachments?.[index] ? { ...chunk, stored: { event, index } } : chunk;
}
