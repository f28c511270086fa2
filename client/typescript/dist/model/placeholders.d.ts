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
 * Converts a command's data to the protocol's form. An encrypted message loses the details that would reveal its content.
 * @template {Content} Data
 * @param {Data} data
 * @returns {Data}
 */
export function forWire<Data extends Content>(data: Data): Data;
export function customOf({ custom, payload }: Content): import("../schemas.generated.js").Custom | undefined;
export type Content = import("../protocol.js").Content & import("../protocol.js").WithPayload;
