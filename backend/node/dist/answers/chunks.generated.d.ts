/** Skips the lines that are not chunks. */
export function readChunks(parts?: string): Chunk[];
/** @returns {Chunk | null} */
export function readChunk(line: string): Chunk | null;
/**
 * Sorts one sender's messages for one question into attempts, the current one first. Each has its messages in order.
 * A message that several attempts continue goes to the newest.
 * @template {{ answer: { index: number, after?: number } }} Message
 * @param {Message[]} messages
 */
export function attemptsOf<Message extends {
    answer: {
        index: number;
        after?: number;
    };
}>(messages: Message[]): Message[][];
/**
 * The `parts` and `metadata` of the `UIMessage` that the SDK makes of these chunks. Unlike the SDK, it takes chunks whose
 * beginning is missing, and leaves a tool's unfinished input as `rawInput`.
 * @param {Chunk[]} chunks
 * @returns {{ parts: Part[], metadata?: any }}
 */
export function foldChunks(chunks: Chunk[]): {
    parts: Part[];
    metadata?: any;
};
/** @typedef {{ type: string, [field: string]: any }} Chunk a `UIMessageChunk`. With `attachment`, its value is in that file */
/** @typedef {{ type: string, [field: string]: any }} Part a part of a `UIMessage` */
/** The chunks that add to a text, and the field that has it. A writer leaves such a line open, to extend it. */
export const DELTA_FIELDS: Map<string, string>;
export const LINE_END: "\"}";
export function decisionChunks({ approvals }: {
    approvals?: {
        id: string;
        decision?: {
            approved: boolean;
        };
    }[];
}): Chunk[];
/**
 * a `UIMessageChunk`. With `attachment`, its value is in that file
 */
export type Chunk = {
    type: string;
    [field: string]: any;
};
/**
 * a part of a `UIMessage`
 */
export type Part = {
    type: string;
    [field: string]: any;
};
