/**
 * @param {Chunk} chunk
 * @param {{ reasoning?: boolean, toolErrors?: boolean }} options
 * @returns {Chunk | null}
 */
export function allowedOf(chunk: Chunk, { reasoning, toolErrors }: {
    reasoning?: boolean;
    toolErrors?: boolean;
}): Chunk | null;
/** The fields of a chunk that its allowed version lacks, or has with another value. */
export function privateFieldsOf(chunk: Chunk, allowed: Chunk): {
    [k: string]: any;
};
import type { Chunk } from "./chunks.generated.js";
