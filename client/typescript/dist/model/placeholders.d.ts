/**
 * Native decoders crash on a hash that has no size, or is shorter than its header says.
 * @param {unknown} hash
 * @returns {hash is string}
 */
export function isThumbHash(hash: unknown): hash is string;
/**
 * A message's attachments, each with its `media`, and its placeholder if that is well-formed.
 * @returns {Content["attachments"]}
 */
export function attachmentsOf({ attachments, placeholders, media }: Content): Content["attachments"];
/**
 * Converts a command's data for a cluster of this level. An encrypted message loses the details that would reveal its
 * content.
 * @template {Content} Data
 * @param {Data} data
 * @param {number} level
 * @returns {Data}
 */
export function forWire<Data extends Content>(data: Data, level: number): Data;
/** @typedef {import("../protocol.js").Content & import("../protocol.js").WithPayload} Content */
/** The cluster level that has placeholders, push providers and time zones. */
export const MOBILE_LEVEL: 9;
export function customOf({ custom, payload }: Content): import("../schemas.generated.js").Custom | undefined;
export type Content = import("../protocol.js").Content & import("../protocol.js").WithPayload;
