export class Signals {
    /** @param {{ connection: Pick<import("./connection.js").Connection, "request"> }} parts */
    constructor({ connection }: {
        connection: Pick<import("./connection.js").Connection, "request">;
    });
    /**
     * Needs a connection. It is not retried, because a late signal may be worse than none.
     * @param {{ id: string }} conversation
     * @param {string} name
     * @param {import("../protocol.js").Custom} [data]
     * @param {{ userIds?: (string | number)[] }} [options] the recipients, if not all members
     */
    send({ id }: {
        id: string;
    }, name: string, data?: import("../protocol.js").Custom, { userIds }?: {
        userIds?: (string | number)[];
    }): Promise<void>;
    #private;
}
