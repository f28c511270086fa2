/** The ranges that a message lies in: one for each reader who cannot read it. */
export function rangesOver({ unreadable }: Kept, message: Event): import("../schemas.generated.js").UnreadableRange[];
/**
 * What a reader must report so that the kept state agrees with these messages. A range spans a sender's messages in a row.
 * @param {Kept} kept
 * @param {string} reader
 * @param {Event[]} messages others' encrypted ones, the oldest first and without gaps
 * @param {(message: Event) => "readable" | "unreadable" | undefined} stateOf `undefined` leaves it as it is
 * @returns {UnreadableRange[]}
 */
export function reportsOf(kept: Kept, reader: string, messages: Event[], stateOf: (message: Event) => "readable" | "unreadable" | undefined): UnreadableRange[];
/** @import { Event, Kept } from "../protocol.js" */
/** @typedef {NonNullable<Kept["unreadable"]>[number]} UnreadableRange */
/** That of the package `tertulia-web-encryption`. An app with an algorithm of its own decrypts by itself. */
export const ALGORITHM: "tertulia.megolm.v1";
export type UnreadableRange = NonNullable<Kept["unreadable"]>[number];
import type { Kept } from "../protocol.js";
import type { Event } from "../protocol.js";
