// The receipts with which the server lets a message name a file.

/** @typedef {import("../protocol.js").Content["attachments"]} Attachments */

const ONLY_SIGNATURE = /^[\da-f]{64}$/;

/** Whether a file has been deleted since its upload, or the cluster's receipt key has changed. */
export const refusesReceipt = (/** @type {{ code?: string, message: string }} */ { code, message }) =>
  code === "bad_request" && message.startsWith("`data.attachments.receipt`");

/**
 * Adds their message to receipts that name none, as those from 0.6.0. The server forwards a file only from a message
 * that the user can read.
 * @param {Attachments} attachments
 * @param {import("../protocol.js").Content & { conversation_id?: string, seq?: number }} message
 * @returns {Attachments}
 */
export function withSource(attachments, { conversation_id, seq }) {
  return attachments?.map((file) =>
    seq && ONLY_SIGNATURE.test(file.receipt ?? "")
      ? { ...file, receipt: `${file.receipt}.${conversation_id}.${seq}` }
      : file,
  );
}
