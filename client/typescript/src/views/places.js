// A place as a message. Pure.
//
// All of it is in the text, where moderation, search, notifications and clients without places see it:
//
//     📍 North gate
//     https://www.openstreetmap.org/?mlat=40.41678&mlon=-3.70379

import { failure } from "../errors.js";
import { withoutControls } from "../text/index.js";
import { dataOf, oneLine } from "./content.js";

/** @import { MessageItem, NewMessage } from "../index.js" */
/** @typedef {{ latitude: number, longitude: number }} Position */
/** It has a name or an address, a position, or both. @typedef {{ name: string, position?: Position }} Place */

const TYPE = "tertulia.place";
/** In UTF-16 units, as text fields count. */
const PLACE_NAME_LENGTH_MAX = 200;
const MAP = "https://www.openstreetmap.org/";
const FORM = /^📍(?: (.*))?(?:\nhttps:\/\/www\.openstreetmap\.org\/\?mlat=(-?[\d.]+)&mlon=(-?[\d.]+))?$/;

const isOnEarth = (/** @type {Position} */ { latitude, longitude }) =>
  [latitude, longitude].every(Number.isFinite) && Math.abs(latitude) <= 90 && Math.abs(longitude) <= 180;

/** To about a metre. */
const degreesOf = (/** @type {Position} */ { latitude, longitude }) => [latitude.toFixed(5), longitude.toFixed(5)];

/**
 * The message for a place. Throws `place_incomplete`, `too_long`, or `bad_request` for a position that is none.
 * @param {Partial<Place>} place
 * @returns {NewMessage}
 */
export function placeMessage({ name = "", position }) {
  const title = oneLine(name);
  if (!title && !position) throw failure("place_incomplete", "a place needs a name or a position");
  if (title.length > PLACE_NAME_LENGTH_MAX)
    throw failure("too_long", `a place's name has at most ${PLACE_NAME_LENGTH_MAX} characters`);
  if (position && !isOnEarth(position))
    throw failure("bad_request", "`latitude` must be a number from -90 to 90, and `longitude` from -180 to 180");
  const link = position ? `\n${mapsLinkOf({ name, position })}` : "";
  return { content: `📍 ${title}`.trim() + link, payload: { type: TYPE } };
}

/**
 * `undefined` unless the message has the type and the form of a place. Any other text is shown as it is.
 * @param {Partial<MessageItem>} message
 * @returns {Place | undefined}
 */
export function placeOf(message) {
  const match = dataOf(message, TYPE) && FORM.exec((message.text ?? "").trim().replace("\r\n", "\n"));
  if (!match) return undefined;
  const name = withoutControls(oneLine(match[1] ?? ""));
  if (!match[2]) return name ? { name } : undefined;
  const position = { latitude: Number(match[2]), longitude: Number(match[3]) };
  return isOnEarth(position) ? { name, position } : undefined;
}

/**
 * The address that opens a place in the device's maps, or else in OpenStreetMap.
 * @param {Place} place
 * @param {string} [platform] `ios`, `macos` or `android`
 */
export function mapsLinkOf({ name, position }, platform) {
  // Android ends a label at a parenthesis.
  const query = encodeURIComponent(name).replace(/[()]/g, (it) => (it === "(" ? "%28" : "%29"));
  const degrees = position && degreesOf(position);
  if (platform === "ios" || platform === "macos")
    return `https://maps.apple.com/?${degrees ? `ll=${degrees.join()}&` : ""}q=${query || degrees?.join()}`;
  if (platform === "android")
    return degrees ? `geo:${degrees.join()}?q=${degrees.join()}${query && `(${query})`}` : `geo:0,0?q=${query}`;
  return degrees ? `${MAP}?mlat=${degrees[0]}&mlon=${degrees[1]}` : `${MAP}search?query=${query}`;
}
