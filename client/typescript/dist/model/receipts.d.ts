/**
 * Adds their message to receipts that name none, as those from 0.6.0. The server forwards a file only from a message
 * that the user can read.
 * @param {Attachments} attachments
 * @param {import("../protocol.js").Content & { conversation_id?: string, seq?: number }} message
 * @returns {Attachments}
 */
export function withSource(attachments: Attachments, { conversation_id, seq }: import("../protocol.js").Content & {
    conversation_id?: string;
    seq?: number;
}): Attachments;
export function refusesReceipt({ code, message }: {
    code?: string;
    message: string;
}): boolean;
export type Attachments = import("../protocol.js").Content["attachments"];
