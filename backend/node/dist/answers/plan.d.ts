/**
 * @param {Event[]} events the question and all that follow it
 * @param {string} agent
 * @returns {Plan | null} `null` if nothing is due
 */
export function planOf([question, ...later]: Event[], agent: string): Plan | null;
/**
 * The chunks with which a retry begins. An approval permits one run: its call keeps the result of an earlier run, or
 * else is put to the approvers again. An approval that has expired is denied.
 * @param {Chunk[]} kept
 * @param {Chunk[]} replaced
 * @returns {Chunk[]}
 */
export function carriedOver(kept: Chunk[], replaced: Chunk[]): Chunk[];
/**
 * The messages before the question that belong to its context, oldest first. Each entry is a plain message, or the
 * messages of one of the agent's answers, which follows its own question.
 * @param {Event[]} events
 * @param {Event} question
 * @param {string} agent
 * @returns {Event[][]}
 */
export function turnsBefore(events: Event[], question: Event, agent: string): Event[][];
/**
 * Providers refuse empty text, and a tool call without a result.
 * @param {Part[]} parts of an earlier answer
 * @returns {Part[]}
 */
export function settled(parts: Part[]): Part[];
export function tempIdOf(questionId: string, index: number | ""): string;
export function isQuestion(event: Event, agent: string): boolean;
export function answersTo(events: Event[], questionId: string, agent: string): AnswerMessage[];
export type AnswerMessage = Event & Required<Pick<Event, "answer">>;
/**
 * One run of the model.
 */
export type Plan = {
    question: Event;
    /**
     * of its first message
     */
    index: number;
    askedAtMs: number;
    /**
     * the messages that it continues
     */
    kept: AnswerMessage[];
    /**
     * those of earlier runs that continued the same
     */
    replaced: AnswerMessage[];
    isRetry?: boolean | undefined;
};
import type { Event } from "../types.js";
import type { Chunk } from "./chunks.generated.js";
import type { Part } from "./chunks.generated.js";
