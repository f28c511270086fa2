export class AnswerWriter {
    /**
     * @param {import("./answer.js").Job} job
     * @param {import("./plan.js").Plan} plan
     * @param {(error?: unknown) => void} abort ends the run, as stopped unless there is an error
     */
    constructor(job: import("./answer.js").Job, { question, index, askedAtMs, kept }: import("./plan.js").Plan, abort: (error?: unknown) => void);
    /** Whether this writer has got the question. If so, `finish` must follow. */
    claim(): Promise<boolean>;
    write(chunk: Chunk): Promise<void>;
    /**
     * Commits the last message. Resolves with `null` if the answer is lost to this writer.
     * @param {Pick<schemas.AnswerInfo, "status" | "approvals">} ending
     */
    finish(ending: Pick<schemas.AnswerInfo, "status" | "approvals">): Promise<schemas.Event | null>;
    #private;
}
import type { Chunk } from "./chunks.generated.js";
import type * as schemas from "../schemas.generated.js";
