// Decides which of a model's chunks the readers get, and how its run has ended. Pure, except for the app's filter.

/** @import { Chunk } from "./chunks.generated.js" */
/**
 * @typedef {object} ToolCall
 * @property {string} toolName
 * @property {unknown} input
 * @property {boolean} [isShown]
 * @property {boolean} [isAltered] by the filter
 * @property {boolean} [isPending] it has neither a result nor a request for approval
 */

/** Readers need these to make sense of the others. */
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
   * @param {Chunk[]} carried those with which it begins
   */
  constructor(options, earlier, carried) {
    this.#options = options;
    for (const { type, toolCallId, toolName, input } of earlier)
      if (type === "tool-input-available") this.#calls.set(toolCallId, { toolName, input, isShown: true });
    for (const { type, toolCallId, approvalId } of carried) {
      const call = this.#calls.get(toolCallId);
      if (call && type === "tool-approval-request") this.awaited.set(approvalId, call);
    }
  }

  /** @returns {Promise<Chunk | null>} */
  async pass(/** @type {Chunk} */ chunk) {
    const type = chunk?.type;
    if (typeof type !== "string" || (type === "text-delta" && typeof chunk.delta !== "string"))
      throw new TypeError("expected the chunks of a UI message stream, as `toUIMessageStream` returns them");
    if (type === "error") this.ending = "failed";
    if (type === "abort") this.ending ??= "stopped";
    if (type.startsWith("reasoning") && !this.#options.reasoning) return null;
    if (type === "tool-output-error" && !this.#options.toolErrors)
      chunk = { ...chunk, errorText: "The tool has failed." };
    return type.startsWith("tool-") ? this.#passTool(chunk) : this.#filter(chunk);
  }

  /** Throws if the run has left a tool call to the client. */
  finish() {
    const call = [...this.#calls.values()].find((it) => it.isPending);
    if (call && !this.ending && this.awaited.size === 0)
      throw new TypeError(`the tool ${call.toolName} has no result: client-side tools are not supported`);
  }

  async #passTool(/** @type {Chunk} */ chunk) {
    const { type, toolCallId, toolName, input, approvalId } = chunk;
    // A filter cannot judge half of an input.
    if (type === "tool-input-start" || type === "tool-input-delta") return this.#options.filter ? null : chunk;
    if (type.startsWith("tool-input-")) {
      const shown = await this.#filter(chunk, toolName);
      const isAltered = JSON.stringify([shown?.toolName, shown?.input]) !== JSON.stringify([toolName, input]);
      const isPending = type === "tool-input-available" && !chunk.providerExecuted;
      this.#calls.set(toolCallId, { toolName, input, isShown: shown !== null, isAltered, isPending });
      return shown;
    }
    const call = this.#calls.get(toolCallId) ?? this.awaited.get(approvalId);
    if (!call) return null;
    call.isPending = false;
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
