/**
 * @param {Job} job
 * @param {import("./plan.js").Plan} plan
 * @param {Event[]} later the events from the question on
 */
export function readContext(job: Job, { question, kept, replaced, isRetry }: import("./plan.js").Plan, later: Event[]): Promise<{
    messages: {
        id: string;
        role: string;
        parts: Part[];
        metadata: any;
    }[];
    earlier: Chunk[];
    carried: Chunk[];
}>;
import type { Job } from "./answer.js";
import type { Event } from "../types.js";
import type { Part } from "./chunks.generated.js";
import type { Chunk } from "./chunks.generated.js";
