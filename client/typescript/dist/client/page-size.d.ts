export class PageSize {
    /** @param {Pick<import("./connection.js").Connection, "isOnline" | "request">} connection */
    constructor(connection: Pick<import("./connection.js").Connection, "isOnline" | "request">);
    /** The part of `limit` to ask for now. */
    of(limit: number): number;
    /** Sends a command, and learns from how it ends. */
    request(type: string, query: object): Promise<any>;
    #private;
}
