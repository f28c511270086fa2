// Where pictures keep their location. Each format embeds Exif and XMP in its own way, also in previews and depth maps, so the whole
// file is searched for them. Other metadata stays, because a picture needs its orientation and its colours.

import { boxesIn, eraseBox } from "./boxes.js";
import { eraseInMp4 } from "./videos.js";

/** @typedef {import("./edited-file.js").EditedFile} EditedFile */

const PNG = "\x89PNG";
const JPEG_XL = "\0\0\0\fJXL ";
/** These two, JPEG, GIF, TIFF with the raw formats that derive from it, Fujifilm's and Minolta's raw formats, Photoshop, JPEG 2000. */
const SIGNATURES = [
  PNG,
  JPEG_XL,
  "\xff\xd8\xff",
  "GIF8",
  "II*\0",
  "MM\0*",
  "IIRO",
  "IIU\0",
  "FUJIFILM",
  "\0MRM",
  "8BPS",
  "\0\0\0\fjP",
];
/** HEIC, AVIF and Canon's raw format begin like a video. */
const PICTURE_BRAND = /^(?:.{4})*(?:m[is]f1|hei[cx]|avi[fs]|crx )/s;
const HEAD_BYTES = 256;

/** The header of Exif, which is that of a TIFF file; the video of a motion photo; a coordinate in XMP. */
const EMBEDDED =
  /II\*\0|MM\0\*|\0\0\0.ftyp(?:mp4|iso|qt)|:(?:G[Pp][Ss]\w{0,20}|Lat|Long)itude(?:\s?=\s?["']|>)[^"'<]{1,40}/gs;

const GPS_TAG = 0x8825;
const ENTRY_BYTES = 12;
/** Cameras write a few dozen. Pixels that only look like a header usually give more. */
const ENTRIES_MAX = 255;
/** The size of one value, by its TIFF type. */
const VALUE_BYTES = [0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8];

/** The start of a PNG text chunk that cannot be searched: a profile in hexadecimal, compressed XMP, or a copy of a GPS tag. */
const OPAQUE_PNG_TEXT =
  /^(?:(?:tEXt|zTXt|iTXt)(?:Raw profile type (?!ic[cm])|[^\0]*GPS)|zTXtXML:|iTXtXML:[^\0]*\0[^\0])/;

export async function isPicture(/** @type {EditedFile} */ file) {
  const head = await file.text(0, HEAD_BYTES);
  if (head.startsWith("ftyp", 4)) return PICTURE_BRAND.test(head.slice(8, head.charCodeAt(3)));
  return /^RIFF.{4}WEBP/s.test(head) || SIGNATURES.some((it) => head.startsWith(it));
}

export async function eraseInPicture(/** @type {EditedFile} */ file) {
  const head = await file.text(0, 8);
  // Olympus and Panasonic have a TIFF header of their own.
  if (/^II(RO|U\0)/.test(head)) await eraseInExif(file, 0);
  for (const { offset, text } of await file.find(EMBEDDED)) {
    if (text.startsWith(":")) await file.write(offset, text.replace(/\d/g, "0"));
    else if (text.startsWith("ftyp", 4)) await eraseInMp4(file, offset);
    else await eraseInExif(file, offset);
  }
  if (head.startsWith(PNG)) await eraseInPngChunks(file);
  if (head === JPEG_XL) {
    // Compressed Exif or XMP.
    for (const box of await boxesIn(file, { body: 0, end: file.size }))
      if (box.type === "brob") await eraseBox(file, box);
  }
}

/**
 * Erases the GPS directory and the values that it points to. Data that is not Exif stays.
 * @param {EditedFile} file
 * @param {number} start of the TIFF header, from which all offsets count
 */
async function eraseInExif(file, start) {
  const isLittleEndian = (await file.text(start, 1)) === "I";
  const entriesAt = async (/** @type {number} */ directory) => {
    const view = await file.view(start + directory, 2 + ENTRIES_MAX * ENTRY_BYTES);
    const count = view.byteLength < 2 ? 0 : view.getUint16(0, isLittleEndian);
    const length = count > ENTRIES_MAX ? 0 : Math.min(count, Math.floor((view.byteLength - 2) / ENTRY_BYTES));
    return Array.from({ length }, (_, index) => 2 + index * ENTRY_BYTES).map((at) => ({
      tag: view.getUint16(at, isLittleEndian),
      bytes: VALUE_BYTES[view.getUint16(at + 2, isLittleEndian)] * view.getUint32(at + 4, isLittleEndian),
      count: view.getUint32(at + 4, isLittleEndian),
      value: view.getUint32(at + 8, isLittleEndian),
    }));
  };
  if (start + 8 > file.size) return;
  const first = (await file.view(start + 4, 4)).getUint32(0, isLittleEndian);
  // Canon's raw format has the GPS directory in a box of its own.
  const isGpsBox = start >= 4 && (await file.text(start - 4, 4)) === "CMT4";
  const directory = isGpsBox
    ? first
    : (await entriesAt(first)).find((it) => it.tag === GPS_TAG && it.count === 1)?.value;
  if (!directory) return;
  const entries = await entriesAt(directory);
  // Up to four bytes are in the entry itself.
  for (const { bytes, value } of entries) if (bytes > 4 && bytes < 2 ** 16) await file.zero(start + value, bytes);
  if (entries.length > 0) await file.zero(start + directory, 2 + entries.length * ENTRY_BYTES);
}

/** Erases the texts that could not be searched, and renews the checksums of all metadata. */
async function eraseInPngChunks(/** @type {EditedFile} */ file) {
  for (let start = 8, length; start + 12 <= file.size; start += length + 12) {
    length = (await file.view(start, 4)).getUint32(0);
    const head = await file.text(start + 4, 4 + Math.min(length, 100));
    if (OPAQUE_PNG_TEXT.test(head) || head.startsWith("zxIf")) {
      // Decoders skip a private chunk that they do not know.
      await file.write(start + 4, "frEe");
      await file.zero(start + 8, length);
    } else if (!/^(eXIf|exIf|iTXt|tEXt)/.test(head)) continue;
    let crc = ~0;
    for (const byte of await file.read(start + 4, length + 4)) {
      crc ^= byte;
      for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
    }
    await file.write(
      start + 8 + length,
      String.fromCharCode(...[24, 16, 8, 0].map((shift) => (~crc >>> shift) & 0xff)),
    );
  }
}
