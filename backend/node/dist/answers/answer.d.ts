/**
 * @param {Pick<Job, "chat" | "api" | "live">} access
 * @param {Event} event
 * @param {Respond} respond
 * @param {AnswerOptions} options
 */
export function answer(access: Pick<Job, "chat" | "api" | "live">, event: Event, respond: Respond, options: AnswerOptions): Promise<import("../schemas.generated.js").Event | null>;
/**
 * An `AbortSignal`, in a way that also compiles without the types of Node or the DOM.
 */
export type Signal = typeof globalThis extends {
    AbortSignal: {
        prototype: infer It;
    };
} ? It : unknown;
export type AnswerRun = {
    question: Event;
    /**
     * the conversation up to the question as `UIMessage`s, and the answer so far if it goes on after an approval
     */
    messages: any[];
    /**
     * for the model and its tools
     */
    signal: Signal;
    /**
     * the same for the same question and values, in every attempt
     */
    idempotencyKey: (...values: unknown[]) => string;
};
export type AnswerChunks = AsyncIterable<Chunk> | Iterable<Chunk> | {
    getReader(): unknown;
};
export type Respond = (run: AnswerRun) => AnswerChunks | Promise<AnswerChunks>;
export type Filtered = Chunk | boolean | null | undefined;
export type AnswerOptions = {
    /**
     * the agent
     */
    as_user?: UserId | undefined;
    /**
     * what readers get in place of a chunk
     */
    filter?: ((chunk: Chunk, about: {
        toolName?: string;
    }) => Filtered | Promise<Filtered>) | undefined;
    /**
     * whether readers get the model's reasoning
     */
    reasoning?: boolean | undefined;
    /**
     * whether they get the texts of tools' errors
     */
    toolErrors?: boolean | undefined;
    approvers?: readonly UserId[] | ((call: {
        toolName: string;
        input: any;
        question: Event;
    }) => readonly UserId[] | Promise<readonly UserId[]>) | undefined;
    /**
     * a day
     */
    approvalTimeoutMs?: number | undefined;
    /**
     * the answer fails after this time without a chunk; ten minutes
     */
    idleTimeoutMs?: number | undefined;
    /**
     * how many earlier messages the model gets; 50
     */
    history?: number | undefined;
};
export type Job = {
    chat: import("../client.js").Tertulia;
    api: Api;
    /**
     * does not retry
     */
    live: Api;
    conversationId: string;
    agent: string;
    options: AnswerOptions;
};
import type { Event } from "../types.js";
import type { Chunk } from "./chunks.generated.js";
import type { UserId } from "../types.js";
import type { Api } from "../api.js";
