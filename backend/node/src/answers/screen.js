// Splits a model's chunks into what readers get and what only the model remembers, and follows its tool calls. Pure, except for
// the app's filter.

import { allowedOf, privateFieldsOf } from "./allowed.js";
import { foldChunks } from "./chunks.generated.js";

/** @import { Chunk } from "./chunks.generated.js" */
/** @typedef {{ shown?: Chunk | null, kept?: Chunk | null }} Split the model gets `kept` after `shown`, or for a tool in its place */
/**
 * @typedef {object} ToolCall
 * @property {string} toolName
 * @property {unknown} input
 * @property {boolean} [isShown]
 * @property {boolean} [isAltered] whether the filter changed the call's name or input
 * @property {boolean} [isPending] it has neither a result nor a request for approval
 * @property {boolean} [isRunning] whether this run still expects the call's final result
 * @property {boolean} [isApproved]
 */

/** These chunk types bypass the filter, because readers need them to interpret the other chunks. */
const UNFILTERED = /^((start|finish|reset)-step|(text|reasoning)-(start|end)|tool-approval-\w+|tool-output-denied)$/;

export class ChunkScreen {
  /** @type {Map<string, ToolCall>} the calls that wait, by the id of their approval */
  awaited = new Map();
  /** @type {"failed" | "stopped" | undefined} if the stream itself has reported that */
  ending;
  /** @type {Map<string, ToolCall>} */
  #calls = new Map();
  #options;

  /**
   * @param {import("./answer.js").AnswerOptions} options
   * @param {Chunk[]} earlier the chunks that this run continues
   * @param {Chunk[]} carried the chunks that this run starts with
   */
  constructor(options, earlier, carried) {
    this.#options = options;
    for (const { type, toolCallId, toolName, input } of earlier)
      if (type === "tool-input-available") this.#calls.set(toolCallId, { toolName, input, isShown: true });
    for (const { type, toolCallId, approvalId } of carried) {
      const call = this.#calls.get(toolCallId);
      if (call && type === "tool-approval-request") this.awaited.set(approvalId, call);
    }
    for (const { toolCallId, state, approval } of this.awaited.size > 0
      ? []
      : foldChunks([...earlier, ...carried]).parts)
      if (state === "approval-responded" && approval.approved)
        Object.assign(this.#calls.get(toolCallId) ?? {}, { isRunning: true, isApproved: true });
  }

  /** The calls whose results are still expected. */
  get running() {
    return [...this.#calls.values()].filter((it) => it.isRunning);
  }

  /** @returns {Promise<Split>} */
  async pass(/** @type {Chunk} */ chunk) {
    const type = chunk?.type;
    if (typeof type !== "string" || (type === "text-delta" && typeof chunk.delta !== "string"))
      throw new TypeError("expected the chunks of a UI message stream, as `toUIMessageStream` returns them");
    if (type === "error") this.ending = "failed";
    if (type === "abort") this.ending ??= "stopped";
    const allowed = allowedOf(chunk, this.#options);
    if (!allowed) return { kept: chunk };
    const hidden = privateFieldsOf(chunk, allowed);
    if (type.startsWith("tool-")) return this.#split(chunk, await this.#passTool(allowed), hidden);
    const shown = await this.#filter(allowed);
    if (Object.keys(hidden).length === 0) return { shown };
    const [, block] = /^(text|reasoning)-(start|delta|end)$/.exec(type) ?? [];
    if (type === "finish-step" || (block && type.endsWith("-end"))) return { shown, kept: chunk };
    return { shown, kept: block ? { ...hidden, type: `${block}-delta`, id: chunk.id, delta: "" } : null };
  }

  /** Throws if the run has left a tool call to the client. */
  finish() {
    const call = [...this.#calls.values()].find((it) => it.isPending);
    if (call && !this.ending && this.awaited.size === 0)
      throw new TypeError(`the tool ${call.toolName} has no result: client-side tools are not supported`);
  }

  /**
   * @param {Chunk} chunk a chunk of a tool call
   * @param {Chunk | null} shown
   * @param {object} hidden the chunk's private fields
   * @returns {Split}
   */
  #split(chunk, shown, hidden) {
    if (chunk.preliminary || chunk.type === "tool-input-delta" || (!shown && chunk.type === "tool-input-start"))
      return { shown };
    const kept = this.#options.keepFiltered ? chunk : shown && { ...shown, ...hidden };
    return { shown, kept: JSON.stringify(kept) === JSON.stringify(shown) ? null : kept };
  }

  async #passTool(/** @type {Chunk} */ chunk) {
    const { type, toolCallId, toolName, input, approvalId } = chunk;
    // The filter cannot judge a partial input, so with a filter, inputs are not streamed.
    if (type === "tool-input-start" || type === "tool-input-delta") return this.#options.filter ? null : chunk;
    if (type.startsWith("tool-input-")) {
      const shown = await this.#filter(chunk, toolName);
      const isAltered = JSON.stringify([shown?.toolName, shown?.input]) !== JSON.stringify([toolName, input]);
      const isPending = type === "tool-input-available" && !chunk.providerExecuted;
      // Some libraries repeat the input of an approved call when they run it.
      const isApproved = this.running.some((it) => it === this.#calls.get(toolCallId) && it.isApproved);
      const progress = { isPending, isRunning: isPending, isApproved };
      this.#calls.set(toolCallId, { toolName, input, isShown: shown !== null, isAltered, ...progress });
      return shown;
    }
    const call = this.#calls.get(toolCallId) ?? this.awaited.get(approvalId);
    if (!call) return null;
    call.isPending = false;
    call.isRunning = Boolean(chunk.preliminary || chunk.approved);
    call.isApproved ||= chunk.approved;
    if (type === "tool-approval-response") this.awaited.delete(approvalId);
    if (type === "tool-approval-request") {
      // The call runs later with the stored input, which is also what its approver sees.
      if (call.isAltered && !chunk.isAutomatic)
        throw new TypeError(`the filter must not change the input of ${call.toolName}, which needs approval`);
      this.awaited.set(approvalId, call);
      if (call.isAltered) chunk = { type, toolCallId, approvalId, isAutomatic: true };
    }
    if (!call.isShown) return null;
    const blank = type === "tool-output-error" ? { errorText: "" } : { output: null, preliminary: chunk.preliminary };
    return (await this.#filter(chunk, call.toolName)) ?? { type, toolCallId, ...blank };
  }

  /**
   * @param {Chunk} chunk
   * @param {string} [toolName]
   * @returns {Promise<Chunk | null>}
   */
  async #filter(chunk, toolName) {
    const { filter } = this.#options;
    if (!filter || UNFILTERED.test(chunk.type)) return chunk;
    // A copy, because the model's library still uses the original's values.
    const copy = JSON.parse(JSON.stringify(chunk));
    const result = await filter(copy, { toolName });
    return result === true ? copy : result || null;
  }
}
