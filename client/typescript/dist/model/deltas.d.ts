/** @typedef {import("../protocol.js").StreamDelta} StreamDelta */
/**
 * The whole stream so far, or `null` if something before the delta is missing.
 * @param {StreamDelta | undefined} held
 * @param {StreamDelta} delta
 * @returns {StreamDelta | null}
 */
export function withDelta(held: StreamDelta | undefined, { answer, ...delta }: StreamDelta): StreamDelta | null;
export type StreamDelta = import("../protocol.js").StreamDelta;
