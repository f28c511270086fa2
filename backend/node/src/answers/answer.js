// Answers a question with a model's UI message stream: plans the answer, claims the question, and runs the model.

import { setTimeout as sleep } from "node:timers/promises";
import { APP, userText } from "../ids.js";
import { Log } from "./log.js";
import { planOf } from "./plan.js";
import { Run } from "./run.js";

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
 * @property {any[]} messages the conversation up to the end of the turn as `UIMessage`s, and the answer so far if it goes on after an approval
 * @property {Signal} signal for the model and its tools
 * @property {(...values: unknown[]) => string} idempotencyKey the same for the same values throughout a turn, in every attempt
 */
/** @typedef {AsyncIterable<Chunk> | Iterable<Chunk> | { getReader(): unknown }} AnswerChunks */
/** @typedef {(run: AnswerRun) => AnswerChunks | Promise<AnswerChunks>} Respond */
/** @typedef {Chunk | boolean | null | undefined} Filtered */
/**
 * @typedef {object} AnswerOptions
 * @property {UserId} [as_user] the agent
 * @property {(chunk: Chunk, about: { toolName?: string }) => Filtered | Promise<Filtered>} [filter] what readers get in place of a chunk
 * @property {boolean} [keepFiltered] whether the model remembers the tool calls and results that `filter` changes or drops
 * @property {boolean} [reasoning] whether readers get the model's reasoning
 * @property {boolean} [toolErrors] whether readers get the texts of tools' errors
 * @property {readonly UserId[] | ((call: { toolName: string, input: any, question: Event }) => readonly UserId[] | Promise<readonly UserId[]>)} [approvers]
 * @property {number} [approvalTimeoutMs] how long an approval request stays open. Default: a day
 * @property {number} [idleTimeoutMs] the answer fails after this time without a chunk. Default: ten minutes
 * @property {number} [stopTimeoutMs] how long a stop waits for a running tool that was approved. Default: a minute
 * @property {"replace" | "wait" | "parallel"} [overlap] what a message does to a running answer for the same person.
 *   Default: `replace`
 * @property {number} [burstMs] how long to wait for more of the person's messages before answering. Default: 0, or
 *   1,000 if `overlap` is `wait`
 * @property {number} [history] how many earlier messages the model gets. Default: 50
 * @property {number} [contextTokens] the limit for the estimated size of `messages`. Default: 100,000
 * @property {(request: { messages: any[], summary?: string, signal: Signal }) => string | Promise<string>} [summarize] joins the
 *   summary so far and messages that no longer fit
 * @property {boolean} [wholeHistory] whether the model also gets what the asker cannot read
 * @property {(user: { user_id: string, name?: string }) => string | undefined | Promise<string | undefined>} [speaker] how a person
 *   is named to the model, if there are several
 * @property {readonly string[]} [fileTypes] the media types of the files that the model gets
 * @property {number} [fileBytes] the size of the largest file that the model gets. Default: 5 MiB
 * @property {readonly string[]} [memorySecrets] the first secret encrypts the model's memory, and any of them can
 *   decrypt it. By default the cluster supplies one
 * @property {number} [deltaIntervalMs] the minimum time between two requests while an answer streams. Default: 50
 */
/**
 * @typedef {object} Job
 * @property {import("../client.js").Tertulia} chat
 * @property {Api} api
 * @property {Api} live like `api`, but without retries
 * @property {string} conversationId
 * @property {string} agent
 * @property {string[]} secrets the app's own, then the cluster's once a claim has returned it, and last the API key
 * @property {AnswerOptions} options
 */

const OPTIONS = [
  ...[
    "as_user",
    "filter",
    "keepFiltered",
    "reasoning",
    "toolErrors",
    "approvers",
    "approvalTimeoutMs",
    "idleTimeoutMs",
  ],
  ...["stopTimeoutMs", "overlap", "burstMs", "history", "contextTokens", "summarize", "wholeHistory", "speaker"],
  ...["fileTypes", "fileBytes", "memorySecrets", "deltaIntervalMs"],
];
const OVERLAPS = ["replace", "wait", "parallel"];
const SECRET_LENGTH_MIN = 16;
const WAIT_BURST_MS = 1000;
/** How long a new question waits for an earlier answer to resume after its approval request was decided. */
const DECISION_WAIT_MS = 15_000;
const DECISION_POLL_MS = 500;
/** After this many outdated plans in a row, claim anyway: in a very busy conversation, no plan stays current. */
const OUTDATED_MAX = 3;

/**
 * @param {Pick<Job, "chat" | "api" | "live"> & { apiKey: string }} access
 * @param {Event} event
 * @param {Respond} respond
 * @param {AnswerOptions} options
 */
export async function answer({ apiKey, ...access }, event, respond, options) {
  checkOptions(options);
  if (typeof respond !== "function") throw new TypeError("pass a function that starts the model, not its stream");
  if (typeof event !== "object" || !event || "data" in event) throw new TypeError("pass the webhook's `data`");
  const { as_user, overlap, burstMs = overlap === "wait" ? WAIT_BURST_MS : 0, memorySecrets = [] } = options;
  const agent = as_user == null ? APP : userText(as_user);
  const job = {
    ...access,
    conversationId: event.conversation_id,
    agent,
    secrets: [...memorySecrets, apiKey.trim()],
    options,
  };
  if (burstMs > 0 && event.kind === "message" && !event.answer) await sleep(burstMs);
  /** @type {Event | null} */
  let last = null;
  // Plan again after each run. If the question was edited during the run, the edit's webhook found the question claimed
  // and did nothing.
  for (let outdated = 0, waitsUntilMs = performance.now() + DECISION_WAIT_MS; ;) {
    const log = await Log.around(job, event);
    const plan = log && planOf(log.events, log.question, agent, { isAlone: overlap === "parallel" });
    if (!log || !plan) return last;
    if (plan.followsDecision && performance.now() < waitsUntilMs) {
      await sleep(DECISION_POLL_MS);
      continue;
    }
    const run = new Run(job, plan, log);
    const claim = await run.claim({ insists: outdated >= OUTDATED_MAX });
    outdated = claim === "outdated" ? outdated + 1 : 0;
    if (claim === "outdated") continue;
    const message = claim === "claimed" ? await run.perform(respond) : null;
    if (!message) return last;
    last = message;
  }
}

function checkOptions(/** @type {AnswerOptions} */ options) {
  // Ignoring a misspelt option could show readers what a filter was to hide.
  for (const name of Object.keys(options))
    if (!OPTIONS.includes(name)) throw new TypeError(`unknown option ${name}: expected ${OPTIONS.join(", ")}`);
  const { overlap = "replace", memorySecrets = [], contextTokens = 1 } = options;
  if (!OVERLAPS.includes(overlap)) throw new TypeError(`overlap: expected ${OVERLAPS.join(", ")}`);
  if (!(contextTokens > 0)) throw new RangeError("contextTokens: expected a number above 0");
  if (!Array.isArray(memorySecrets) || !memorySecrets.every((it) => it?.length >= SECRET_LENGTH_MIN))
    throw new TypeError(`memorySecrets: expected a list of texts with at least ${SECRET_LENGTH_MIN} characters each`);
}
