/**
 * @param {Pick<Job, "chat" | "api" | "live"> & { apiKey: string }} access
 * @param {Event} event
 * @param {Respond} respond
 * @param {AnswerOptions} options
 */
export function answer({ apiKey, ...access }: Pick<Job, "chat" | "api" | "live"> & {
    apiKey: string;
}, event: Event, respond: Respond, options: AnswerOptions): Promise<import("../schemas.generated.js").Event | null>;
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
     * the conversation up to the end of the turn as `UIMessage`s, and the answer so far if it goes on after an approval
     */
    messages: any[];
    /**
     * for the model and its tools
     */
    signal: Signal;
    /**
     * the same for the same values throughout a turn, in every attempt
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
     * whether the model remembers the tool calls and results that `filter` changes or drops
     */
    keepFiltered?: boolean | undefined;
    /**
     * whether readers get the model's reasoning
     */
    reasoning?: boolean | undefined;
    /**
     * whether readers get the texts of tools' errors
     */
    toolErrors?: boolean | undefined;
    approvers?: readonly UserId[] | ((call: {
        toolName: string;
        input: any;
        question: Event;
    }) => readonly UserId[] | Promise<readonly UserId[]>) | undefined;
    /**
     * how long an approval request stays open. Default: a day
     */
    approvalTimeoutMs?: number | undefined;
    /**
     * the answer fails after this time without a chunk. Default: ten minutes
     */
    idleTimeoutMs?: number | undefined;
    /**
     * how long a stop waits for a running tool that was approved. Default: a minute
     */
    stopTimeoutMs?: number | undefined;
    /**
     * what a message does to a running answer for the same person.
     * Default: `replace`
     */
    overlap?: "replace" | "wait" | "parallel" | undefined;
    /**
     * how long to wait for more of the person's messages before answering. Default: 0, or
     * 1,000 if `overlap` is `wait`
     */
    burstMs?: number | undefined;
    /**
     * how many earlier messages the model gets. Default: 50
     */
    history?: number | undefined;
    /**
     * the limit for the estimated size of `messages`. Default: 100,000
     */
    contextTokens?: number | undefined;
    /**
     * joins the
     * summary so far and messages that no longer fit
     */
    summarize?: ((request: {
        messages: any[];
        summary?: string;
        signal: Signal;
    }) => string | Promise<string>) | undefined;
    /**
     * whether the model also gets what the asker cannot read
     */
    wholeHistory?: boolean | undefined;
    /**
     * how a person
     * is named to the model, if there are several
     */
    speaker?: ((user: {
        user_id: string;
        name?: string;
    }) => string | undefined | Promise<string | undefined>) | undefined;
    /**
     * the media types of the files that the model gets
     */
    fileTypes?: readonly string[] | undefined;
    /**
     * the size of the largest file that the model gets. Default: 5 MiB
     */
    fileBytes?: number | undefined;
    /**
     * the first secret encrypts the model's memory, and any of them can
     * decrypt it. By default the cluster supplies one
     */
    memorySecrets?: readonly string[] | undefined;
    /**
     * the minimum time between two requests while an answer streams. Default: 50
     */
    deltaIntervalMs?: number | undefined;
};
export type Job = {
    chat: import("../client.js").Tertulia;
    api: Api;
    /**
     * like `api`, but without retries
     */
    live: Api;
    conversationId: string;
    agent: string;
    /**
     * the app's own, then the cluster's once a claim has returned it, and last the API key
     */
    secrets: string[];
    options: AnswerOptions;
};
import type { Event } from "../types.js";
import type { Chunk } from "./chunks.generated.js";
import type { UserId } from "../types.js";
import type { Api } from "../api.js";
