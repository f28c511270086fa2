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
     * the index of the answer's last message
     */
    index: number;
    status: Exclude<AnswerInfo["status"], "continued"> | "writing";
    /**
     * this client has asked for a stop
     */
    isStopping: boolean;
    /**
     * when a retry or the last approval decision asked the back end to continue
     */
    requestedAtMs?: number | undefined;
    /**
     * a later attempt exists, or the answer to a later or an edited question has taken its place
     */
    isReplaced: boolean;
    /**
     * it is not the first attempt
     */
    isRepeat?: boolean | undefined;
    /**
     * the model ran into its length limit or a content filter, or its stream broke off
     */
    isCutOff?: boolean | undefined;
    /**
     * its first messages are not on the device
     */
    isPartial: boolean;
    /**
     * those that are stored
     */
    messages: Event[];
    /**
     * `hasEnded`: the asker has written again before a decision
     */
    approvals: (Approval & {
        messageId: string;
        hasEnded?: boolean;
    })[];
    /**
     * as in the AI SDK's `UIMessage`. One with `stored: { event, index }` has its value in that attachment
     */
    parts: Part[];
    metadata?: any;
};
/**
 * A message of an answer, either stored or still streaming.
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
     * the answer's highest index, including messages
     * that are not among the items
     */
    newestIndex: (questionId: string, sender: string) => number;
    /**
     * by the device's clock
     */
    lastDeltaAtMs: (questionId: string) => number;
    onDevice: (serverMs: number) => number;
    /**
     * whether its answer has got a message since its last edit, even a deleted one
     */
    isFollowed: (message: Event) => boolean;
    superseded: Set<string>;
    hasEnded: (message: Event, approval: Approval) => boolean;
    /**
     * more messages of the same answers. They complete an item, but get no row of their
     * own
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
