/**
 * The message for a place. Throws `place_incomplete`, `too_long`, or `bad_request` for a position that is none.
 * @param {Partial<Place>} place
 * @returns {NewMessage}
 */
export function placeMessage({ name, position }: Partial<Place>): NewMessage;
/**
 * `undefined` unless the message has the type and the form of a place. Any other text is shown as it is.
 * @param {Partial<MessageItem>} message
 * @returns {Place | undefined}
 */
export function placeOf(message: Partial<MessageItem>): Place | undefined;
/**
 * The address that opens a place in the device's maps, or else in OpenStreetMap.
 * @param {Place} place
 * @param {string} [platform] `ios`, `macos` or `android`
 */
export function mapsLinkOf({ name, position }: Place, platform?: string): string;
export type Position = {
    latitude: number;
    longitude: number;
};
/**
 * It has a name or an address, a position, or both.
 */
export type Place = {
    name: string;
    position?: Position;
};
import type { NewMessage } from "../index.js";
import type { MessageItem } from "../index.js";
