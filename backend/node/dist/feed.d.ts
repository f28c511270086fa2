/** @import { FeedOptions, FeedRecord } from "./types.js" */
/** @typedef {Record<string, string | number | undefined>} Query */
/** @typedef {{ part: number, parts: number, records: FeedRecord[], cursor: string, has_more: boolean, reset: boolean }} Page */
/** @typedef {(query: Query) => Promise<Page>} Get */
/**
 * What a cursor holds. The Python package has the same format.
 * @typedef {{ version: 1, share: number[], since_ms: number | null, parts: Record<string, string | null> }} Position
 */
/**
 * @param {Get} get
 * @param {FeedOptions} [options]
 * @returns {AsyncGenerator<FeedRecord, void>}
 */
export function readFeed(get: Get, options?: FeedOptions): AsyncGenerator<FeedRecord, void>;
export type Query = Record<string, string | number | undefined>;
export type Page = {
    part: number;
    parts: number;
    records: FeedRecord[];
    cursor: string;
    has_more: boolean;
    reset: boolean;
};
export type Get = (query: Query) => Promise<Page>;
/**
 * What a cursor holds. The Python package has the same format.
 */
export type Position = {
    version: 1;
    share: number[];
    since_ms: number | null;
    parts: Record<string, string | null>;
};
import type { FeedOptions } from "./types.js";
import type { FeedRecord } from "./types.js";
