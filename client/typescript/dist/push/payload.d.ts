/** The checked fields of a message; `undefined` if it is not one. */
export function messageOf(value: any): import("../protocol.js").Event | undefined;
/**
 * Returns `null` if the notification is not about a conversation of Tertulia's.
 * @param {unknown} payload its data, or an object that has the data in `data`, `dataString` or `body`
 * @returns {PushData | null}
 */
export function parseNotification(payload: unknown): PushData | null;
/** Whether a withdrawal applies to a notification that is shown. */
export function withdraws(withdrawal: PushData, shown: PushData): boolean;
export type Event = import("../protocol.js").Event;
export type PushData = {
    type: "message" | "withdraw";
    conversationId: string;
    /**
     * the recipient
     */
    userId?: string | undefined;
    /**
     * the message; of a withdrawal, the one that was deleted
     */
    eventId?: string | undefined;
    seq?: number | undefined;
    /**
     * of a withdrawal: messages up to this one were read
     */
    upToSeq?: number | undefined;
    badge?: number | undefined;
    /**
     * the message, if the notification carries it
     */
    event?: import("../protocol.js").Event | undefined;
};
