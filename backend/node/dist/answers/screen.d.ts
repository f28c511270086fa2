export class ChunkScreen {
    /**
     * @param {import("./answer.js").AnswerOptions} options
     * @param {Chunk[]} earlier the chunks that this run continues
     * @param {Chunk[]} carried those with which it begins
     */
    constructor(options: import("./answer.js").AnswerOptions, earlier: Chunk[], carried: Chunk[]);
    /** @type {Map<string, ToolCall>} the calls that wait, by the id of their approval */
    awaited: Map<string, ToolCall>;
    /** @type {"failed" | "stopped" | undefined} if the stream itself has reported that */
    ending: "failed" | "stopped" | undefined;
    /** @returns {Promise<Chunk | null>} */
    pass(chunk: Chunk): Promise<Chunk | null>;
    /** Throws if the run has left a tool call to the client. */
    finish(): void;
    #private;
}
export type ToolCall = {
    toolName: string;
    input: unknown;
    isShown?: boolean | undefined;
    /**
     * by the filter
     */
    isAltered?: boolean | undefined;
    /**
     * it has neither a result nor a request for approval
     */
    isPending?: boolean | undefined;
};
import type { Chunk } from "./chunks.generated.js";
