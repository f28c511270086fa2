/**
 * @param {import("./database.js").Database} database
 * @param {number} user
 * @param {string} text
 * @param {SearchOptions & { nowMs: number }} options
 * @param {boolean} [hasDecrypted] whether there is a table of decrypted texts
 * @returns {Promise<{ hits: import("../client/search.js").FoundMessage[], next?: string }>}
 */
export function search(database: import("./database.js").Database, user: number, text: string, { conversation, limit, cursor, onlyEncrypted, nowMs }: SearchOptions & {
    nowMs: number;
}, hasDecrypted?: boolean): Promise<{
    hits: import("../client/search.js").FoundMessage[];
    next?: string;
}>;
export type SearchOptions = {
    conversation?: {
        id: string;
    };
    limit?: number;
    cursor?: string;
    onlyEncrypted?: boolean;
};
