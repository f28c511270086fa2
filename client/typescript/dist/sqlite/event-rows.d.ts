/**
 * @param {import("./database.js").Sql} sql
 * @param {{ user: number, log: number }} owner
 * @param {Entry[]} entries
 */
export function writeRows(sql: import("./database.js").Sql, owner: {
    user: number;
    log: number;
}, entries: Entry[]): Promise<void>;
export function entryOf(row: {
    body: string;
    as_of: number;
}): Entry;
export type Event = import("../protocol.js").Event;
/**
 * an event, with all changes up to the `seq` `asOf` applied
 */
export type Entry = {
    event: Event;
    asOf: number;
};
