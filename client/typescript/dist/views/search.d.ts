/**
 * The next page that has a hit of this type. After several without one, it is empty and still has `next`.
 * @template {{ hits: FoundMessage[], next?: string }} Page
 * @param {Client} client
 * @param {{ type?: string, cursor?: string }} options
 * @param {(cursor?: string) => Promise<Page>} search
 * @returns {Promise<Page>}
 */
export function searchInType<Page extends {
    hits: FoundMessage[];
    next?: string;
}>(client: Client, { type, cursor }: {
    type?: string;
    cursor?: string;
}, search: (cursor?: string) => Promise<Page>): Promise<Page>;
import type { FoundMessage } from "../index.js";
import type { Client } from "../index.js";
