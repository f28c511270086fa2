// An app sees a placeholder, a waveform and `thumbnail_of` in their attachment. The protocol has them in lists beside the
// attachments.

/** @typedef {import("../protocol.js").Content & import("../protocol.js").WithPayload} Content */

const DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
/** A ThumbHash's length by the size in its header, which is 1 to 7. */
const OPAQUE_BYTES = [17, 17, 17, 19, 21, 23, 24];
const ALPHA_BYTES = [23, 23, 23, 25, 25, 28, 29];

/**
 * Native decoders crash on a hash that has no size, or is shorter than its header says.
 * @param {unknown} hash
 * @returns {hash is string}
 */
export function isThumbHash(hash) {
  if (typeof hash !== "string" || hash.length > 64 || !/^[A-Za-z\d+/]+={0,2}$/.test(hash)) return false;
  const { length } = hash.replace(/=/g, "");
  if (length % 4 === 1 || (length < hash.length && hash.length % 4 > 0)) return false;
  const digit = (/** @type {number} */ index) => DIGITS.indexOf(hash[index]);
  const size = ((digit(4) & 1) << 2) | (digit(5) >> 4);
  return size > 0 && length * 0.75 >= (digit(2) & 2 ? ALPHA_BYTES : OPAQUE_BYTES)[size - 1];
}

/**
 * A message's attachments, each with its `media`, and its placeholder if that is well-formed.
 * @returns {Content["attachments"]}
 */
export function attachmentsOf(/** @type {Content} */ { attachments, placeholders, media }) {
  if (!placeholders && !media && !attachments?.some((it) => it.placeholder)) return attachments;
  return attachments?.map(({ placeholder: own, ...file }, index) => {
    const placeholder = placeholders?.[index] ?? own;
    return { ...file, ...mediaOf(media?.[index] ?? {}), ...(isThumbHash(placeholder) && { placeholder }) };
  });
}

function mediaOf(/** @type {import("../schemas.generated.js").Media} */ { waveform, thumbnail_of }) {
  return thumbnail_of === undefined ? waveform && { waveform } : { thumbnail_of };
}

/** The `custom` of a plain message, which carries its payload too. */
export const customOf = (/** @type {Content} */ { custom, payload }) => (payload ? { ...custom, ...payload } : custom);

/**
 * Converts a command's data to the protocol's form. An encrypted message loses the details that would reveal its content.
 * @template {Content} Data
 * @param {Data} data
 * @returns {Data}
 */
export function forWire(data) {
  const { attachments, ciphertext, link } = data;
  const listOf = (/** @type {(file: import("../protocol.js").Attachment) => unknown} */ valueOf) =>
    attachments?.some((it) => it && valueOf(it)) ? attachments.map((it) => valueOf(it) || null) : undefined;
  return {
    ...data,
    attachments: attachments?.map((it) => ({
      ...it,
      placeholder: undefined,
      waveform: undefined,
      thumbnail_of: undefined,
    })),
    placeholders: (!ciphertext && listOf((it) => it.placeholder)) || data.placeholders,
    media: ciphertext ? undefined : (listOf(mediaOf) ?? data.media),
    link: ciphertext ? undefined : link,
    ...(data.payload && { payload: undefined, custom: ciphertext ? data.custom : customOf(data) }),
  };
}
