// Answers a question with a model's UI message stream: claims it, runs the model, and stores how that has ended.

import { createHash } from "node:crypto";
import { texts } from "../api.js";
import { NotFoundError } from "../errors.js";
import { APP, userText } from "../ids.js";
import { readContext } from "./context.js";
import { isQuestion, planOf } from "./plan.js";
import { ChunkScreen } from "./screen.js";
import { AnswerWriter } from "./writer.js";

/** @import { Api } from "../api.js" */
/** @import { Event, UserId } from "../types.js" */
/** @import { Chunk } from "./chunks.generated.js" */

/**
 * An `AbortSignal`, in a way that also compiles without the types of Node or the DOM.
 * @typedef {typeof globalThis extends { AbortSignal: { prototype: infer It } } ? It : unknown} Signal
 */
/**
 * @typedef {object} AnswerRun
 * @property {Event} question
 * @property {any[]} messages the conversation up to the question as `UIMessage`s, and the answer so far if it goes on after an approval
 * @property {Signal} signal for the model and its tools
 * @property {(...values: unknown[]) => string} idempotencyKey the same for the same question and values, in every attempt
 */
/** @typedef {AsyncIterable<Chunk> | Iterable<Chunk> | { getReader(): unknown }} AnswerChunks */
/** @typedef {(run: AnswerRun) => AnswerChunks | Promise<AnswerChunks>} Respond */
/** @typedef {Chunk | boolean | null | undefined} Filtered */
/**
 * @typedef {object} AnswerOptions
 * @property {UserId} [as_user] the agent
 * @property {(chunk: Chunk, about: { toolName?: string }) => Filtered | Promise<Filtered>} [filter] what readers get in place of a chunk
 * @property {boolean} [reasoning] whether readers get the model's reasoning
 * @property {boolean} [toolErrors] whether they get the texts of tools' errors
 * @property {readonly UserId[] | ((call: { toolName: string, input: any, question: Event }) => readonly UserId[] | Promise<readonly UserId[]>)} [approvers]
 * @property {number} [approvalTimeoutMs] a day
 * @property {number} [idleTimeoutMs] the answer fails after this time without a chunk; ten minutes
 * @property {number} [history] how many earlier messages the model gets; 50
 */
/**
 * @typedef {object} Job
 * @property {import("../client.js").Tertulia} chat
 * @property {Api} api
 * @property {Api} live does not retry
 * @property {string} conversationId
 * @property {string} agent
 * @property {AnswerOptions} options
 */

const OPTIONS = [
  "as_user",
  "filter",
  "reasoning",
  "toolErrors",
  "approvers",
  "approvalTimeoutMs",
  "idleTimeoutMs",
  "history",
];
const APPROVAL_TIMEOUT_MS = 86_400_000;
const IDLE_TIMEOUT_MS = 600_000;
/** The edit of a message that is more events back is a correction, and no question. */
const EDIT_DISTANCE_MAX = 200;
const APPROVALS_MAX = 16;
const APPROVERS_MAX = 50;
const TIMER_MS_MAX = 2 ** 31 - 1;

/**
 * @param {Pick<Job, "chat" | "api" | "live">} access
 * @param {Event} event
 * @param {Respond} respond
 * @param {AnswerOptions} options
 */
export async function answer(access, event, respond, options) {
  // Ignoring a misspelt option could show readers what a filter was to hide.
  for (const name of Object.keys(options))
    if (!OPTIONS.includes(name)) throw new TypeError(`unknown option ${name}: expected ${OPTIONS.join(", ")}`);
  if (typeof respond !== "function") throw new TypeError("pass a function that starts the model, not its stream");
  if ("data" in event) throw new TypeError("pass the webhook's `data`");
  const agent = options.as_user == null ? APP : userText(options.as_user);
  const job = { ...access, conversationId: event.conversation_id, agent, options };
  /** @type {Event | null} */
  let last = null;
  // It looks again after each run, because the webhook of an edit meanwhile has found the question taken.
  for (;;) {
    const events = await readFromQuestion(job, event);
    const plan = planOf(events, agent);
    const message = plan && (await run(job, plan, events, respond));
    if (!message) return last;
    last = message;
  }
}

/** The question that an event concerns, and the later events. Empty if there is none. */
async function readFromQuestion(/** @type {Job} */ { chat, conversationId, agent }, /** @type {Event} */ event) {
  if (event.kind !== "edit" && !isQuestion(event, agent)) return [];
  if (!event.answer && event.seq - (event.message_seq ?? event.seq) > EDIT_DISTANCE_MAX) return [];
  try {
    const asked = event.answer && event.reply_to;
    const seq = asked ? (await chat.thread(conversationId, asked).next()).value?.seq : (event.message_seq ?? event.seq);
    const events = [];
    if (seq) for await (const it of chat.history(conversationId, { after_seq: seq - 1 })) events.push(it);
    const [question] = events;
    if (question?.id !== (asked ?? event.message_id ?? event.id)) return [];
    // Neither the app's edit nor a response to another agent asks this one.
    const target = events.find((it) => it.id === event.message_id) ?? question;
    return target.sender_id === (asked ? agent : event.sender_id) ? events : [];
  } catch (error) {
    if (error instanceof NotFoundError) return [];
    throw error;
  }
}

/**
 * @param {Job} job
 * @param {import("./plan.js").Plan} plan
 * @param {Event[]} events
 * @param {Respond} respond
 */
async function run(job, plan, events, respond) {
  const [{ question }, controller] = [plan, new AbortController()];
  const { signal } = controller;
  const stopped = new DOMException("the answer was stopped", "AbortError");
  const writer = new AnswerWriter(job, plan, (error = stopped) => controller.abort(error));
  if (!(await writer.claim())) return null;
  // The question was deleted before a decision or a retry.
  if (!isQuestion(question, job.agent)) return writer.finish({ status: "stopped" });

  const idleMs = Math.min(job.options.idleTimeoutMs ?? IDLE_TIMEOUT_MS, TIMER_MS_MAX);
  const idle = setTimeout(() => controller.abort(new Error(`the model has sent nothing for ${idleMs} ms`)), idleMs);
  /** @type {Parameters<AnswerWriter["finish"]>[0]} */
  let ending;
  try {
    const { messages, earlier, carried } = await unlessAborted(signal, () => readContext(job, plan, events));
    for (const chunk of carried) await writer.write(chunk);
    const screen = new ChunkScreen(job.options, earlier, carried);
    const idempotencyKey = (/** @type {unknown[]} */ ...values) => keyOf([question.id, job.agent, ...values]);
    const chunks = screened(screen, () =>
      screen.awaited.size > 0 ? [] : respond({ question, messages, signal, idempotencyKey }),
    );
    signal.addEventListener("abort", () => chunks.return().catch(() => {}));
    for (let next; !(next = await unlessAborted(signal, () => chunks.next())).done; idle.refresh())
      if (next.value) await writer.write(next.value);
    ending = await unlessAborted(signal, () => endingOf(screen, question, job.options));
  } catch (error) {
    controller.abort(error);
    if (error === stopped) return await writer.finish({ status: "stopped" });
    // If this fails too, the server stores the answer as interrupted.
    await writer.finish({ status: "failed" }).catch(() => {});
    throw error;
  } finally {
    clearTimeout(idle);
  }
  return writer.finish(ending);
}

/**
 * @param {ChunkScreen} screen
 * @param {() => ReturnType<Respond>} start
 */
async function* screened(screen, start) {
  for await (const chunk of /** @type {AsyncIterable<Chunk>} */ (await start())) yield await screen.pass(chunk);
  screen.finish();
}

/**
 * Does not wait for work that ignores the signal, such as a slow tool.
 * @template T
 * @param {AbortSignal} signal
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
function unlessAborted(signal, work) {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const abort = () => reject(signal.reason);
    signal.addEventListener("abort", abort);
    void work()
      .then(resolve, reject)
      .finally(() => signal.removeEventListener("abort", abort));
  });
}

/**
 * @param {ChunkScreen} screen
 * @param {Event} question
 * @param {AnswerOptions} options
 * @returns {Promise<Parameters<AnswerWriter["finish"]>[0]>}
 */
async function endingOf({ ending, awaited }, question, { approvers = [], approvalTimeoutMs = APPROVAL_TIMEOUT_MS }) {
  if (ending || awaited.size === 0) return { status: ending ?? "done" };
  if (awaited.size > APPROVALS_MAX)
    throw new RangeError(`at most ${APPROVALS_MAX} calls can wait for approval at once`);
  const expires_at_ms = Math.min(Math.round(Date.now() + approvalTimeoutMs), Number.MAX_SAFE_INTEGER);
  const approvals = [];
  for (const [id, { toolName, input }] of awaited) {
    const users = texts(typeof approvers === "function" ? await approvers({ toolName, input, question }) : approvers);
    if (users.length === 0 || users.length > APPROVERS_MAX)
      throw new RangeError(`the tool ${toolName} needs approval: name 1 to ${APPROVERS_MAX} users in \`approvers\``);
    approvals.push({ id, approvers: users, expires_at_ms });
  }
  return { status: "waiting", approvals };
}

/** A hash that does not depend on the order of objects' keys. */
function keyOf(/** @type {unknown[]} */ values) {
  const json = JSON.stringify(values, (_, value) =>
    value && typeof value === "object" && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  );
  return createHash("sha256").update(json).digest("hex").slice(0, 32);
}
