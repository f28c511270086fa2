// An app sees a placeholder in its attachment. The protocol has them in a list beside the attachments.

/** @typedef {import("../protocol.js").Content} Content */

/** The cluster level that has placeholders, push providers and time zones. */
export const MOBILE_LEVEL = 9;

/** A message's attachments, each with its placeholder. */
export function attachmentsOf(/** @type {Content} */ { attachments, placeholders }) {
  if (!placeholders) return attachments;
  return attachments?.map((it, index) => (placeholders[index] ? { ...it, placeholder: placeholders[index] } : it));
}

/**
 * A command's data as a cluster of this level takes it. A placeholder would reveal an encrypted picture.
 * @template {Content} Data
 * @param {Data} data
 * @param {number} level
 * @returns {Data}
 */
export function forWire(data, level) {
  if (!data.attachments?.some((it) => it?.placeholder)) return data;
  const isSent = level >= MOBILE_LEVEL && !data.ciphertext;
  return {
    ...data,
    attachments: data.attachments.map((it) => ({ ...it, placeholder: undefined })),
    placeholders: isSent ? data.attachments.map((it) => it.placeholder || null) : undefined,
  };
}
