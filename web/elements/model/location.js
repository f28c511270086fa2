// Erases the coordinates that cameras store in photos and videos. Nothing is re-encoded, and no offset in the file changes.

import { metadataPatches } from "../vendor/video-metadata.js";

/** Exif has the layout of a TIFF file, in every format that embeds it. */
const TIFF_HEADER = /II\*\0|MM\0\*/g;
const XMP_COORDINATE = /:GPS\w*itude(?:=["']|>)[^"'<]{1,40}/gi;
/** A motion photo ends with a short video. */
const VIDEO_HEADER = /\0\0\0.ftyp(?:mp4|iso|qt)/s;

const GPS_TAG = 0x8825;
const ENTRY_BYTES = 12;
/** Cameras write a few dozen. Pixels that only look like a header usually give more. */
const ENTRIES_MAX = 255;
/** The size of one value, by its TIFF type. */
const VALUE_BYTES = [0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8];

/** @returns {Promise<Blob>} */
export async function withoutLocation(/** @type {Blob} */ file) {
  if (file.type.startsWith("video/")) return withoutVideoMetadata(file, 0);
  if (!file.type.startsWith("image/")) return file;
  const bytes = new Uint8Array(await file.arrayBuffer());
  const text = new TextDecoder("latin1").decode(bytes);
  for (const { index } of text.matchAll(TIFF_HEADER))
    for (const [start, end] of gpsRanges(new DataView(bytes.buffer, index))) bytes.fill(0, index + start, index + end);
  for (const { 0: found, index } of text.matchAll(XMP_COORDINATE))
    for (const digit of found.matchAll(/\d/g)) bytes[index + digit.index] = "0".charCodeAt(0);
  if (text.startsWith("PNG", 1)) updateChecksums(bytes, text);
  const [photo, videoStart] = [new Blob([bytes], { type: file.type }), text.search(VIDEO_HEADER)];
  return videoStart > 0 ? withoutVideoMetadata(photo, videoStart) : photo;
}

/** The GPS directory and the values that it points to; none if the data is not Exif. */
function gpsRanges(/** @type {DataView} */ tiff) {
  const isLittleEndian = tiff.getUint8(2) !== 0;
  const short = (/** @type {number} */ at) => tiff.getUint16(at, isLittleEndian);
  const long = (/** @type {number} */ at) => tiff.getUint32(at, isLittleEndian);
  const entries = (/** @type {number} */ at) =>
    Array.from({ length: short(at) > ENTRIES_MAX ? 0 : short(at) }, (_, index) => at + 2 + index * ENTRY_BYTES);
  try {
    const pointer = entries(long(4)).find((at) => short(at) === GPS_TAG && long(at + 4) === 1);
    if (!pointer) return [];
    const directory = long(pointer + 8);
    return entries(directory).flatMap((at) => {
      const [size, value] = [VALUE_BYTES[short(at + 2)] * long(at + 4), long(at + 8)];
      // Up to four bytes are in the entry itself.
      const isOutside = size > 4 && value + size <= tiff.byteLength;
      return [[directory, at + ENTRY_BYTES], ...(isOutside ? [[value, value + size]] : [])];
    });
  } catch {
    // An offset points beyond the file.
    return [];
  }
}

/**
 * Computes the CRC-32 of a PNG file's Exif and XMP chunks again.
 * @param {Uint8Array} bytes
 * @param {string} text one character for each byte
 */
function updateChecksums(bytes, text) {
  const view = new DataView(bytes.buffer);
  for (let start = 8; start + 12 <= bytes.length; start += view.getUint32(start) + 12) {
    const end = start + 8 + view.getUint32(start);
    if (end + 4 > bytes.length || !/eXIf|iTXt|tEXt/.test(text.slice(start + 4, start + 8))) continue;
    let crc = ~0;
    for (const byte of bytes.subarray(start + 4, end)) {
      crc ^= byte;
      for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
    }
    view.setInt32(end, ~crc);
  }
}

/**
 * @param {Blob} file
 * @param {number} start where the video begins in it
 */
async function withoutVideoMetadata(file, start) {
  const read = async (/** @type {number} */ offset, /** @type {number} */ length) =>
    new Uint8Array(await file.slice(start + offset, start + offset + length).arrayBuffer());
  const parts = [];
  let end = 0;
  for (const { offset, bytes } of await metadataPatches(read, file.size - start)) {
    parts.push(file.slice(end, start + offset), bytes);
    end = start + offset + bytes.length;
  }
  return new Blob([...parts, file.slice(end)], { type: file.type });
}
