/**
 * @param {TimelineItem[]} items
 * @param {Lookups} lookups
 * @returns {TimelineItem[]}
 */
export function mergeAnswers(items: TimelineItem[], lookups: Lookups): TimelineItem[];
export type Answer = {
    questionId: string;
    sender: string;
    /**
     * that of its last message
     */
    index: number;
    status: Exclude<AnswerInfo["status"], "continued"> | "writing";
    /**
     * this client has asked for a stop
     */
    isStopping: boolean;
    /**
     * since when the back end is due to go on, after a retry or the last decision
     */
    requestedAtMs?: number | undefined;
    /**
     * a later attempt exists
     */
    isReplaced: boolean;
    /**
     * its first messages are not on the device
     */
    isPartial: boolean;
    /**
     * those that are stored
     */
    messages: Event[];
    approvals: (Approval & {
        messageId: string;
    })[];
    /**
     * as in the AI SDK's `UIMessage`. One with `stored: { event, index }` has its value in that attachment
     */
    parts: Part[];
    metadata?: any;
};
/**
 * A stored or open message of an answer.
 */
export type AnswerMessage = {
    reply_to: string;
    parts?: string;
    answer: Omit<AnswerInfo, "asked_at_ms">;
};
export type Piece = AnswerMessage & {
    item: MessageItem;
};
export type Lookups = {
    chunksOf: (messages: Event[], open?: AnswerMessage) => Chunk[];
    isStopping: (questionId: string, sender: string) => boolean;
    /**
     * also of the messages that are not among the items
     */
    newestIndex: (questionId: string, sender: string) => number;
    lastDeltaAtMs: (questionId: string) => number;
    /**
     * whether its answer has got a message since its last edit, even a deleted one
     */
    isFollowed: (message: Event) => boolean;
    /**
     * more messages of the same answers. They complete an item, and get no place
     */
    others: TimelineItem[];
};
import type { TimelineItem } from "../model/timeline.js";
import type { AnswerInfo } from "../protocol.js";
import type { Event } from "../protocol.js";
import type { Approval } from "../protocol.js";
import type { Part } from "./chunks.js";
import type { MessageItem } from "../model/timeline.js";
import type { Chunk } from "./chunks.js";
