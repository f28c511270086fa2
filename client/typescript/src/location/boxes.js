// The boxes that MP4, QuickTime, HEIF and JPEG XL files are made of (ISO/IEC 14496-12).

/** @typedef {import("./edited-file.js").EditedFile} EditedFile */
/** @typedef {{ type: string, start: number, body: number, end: number }} Box the offsets of its header, its body and its end */

const HEADER_BYTES = 8;
const LONG_HEADER_BYTES = 16;

/**
 * The boxes in a range, up to the first that has no valid size. One that is cut off ends with the range.
 * @param {EditedFile} file
 * @param {{ body: number, end: number }} range
 */
export async function boxesIn(file, { body, end }) {
  /** @type {Box[]} */
  const boxes = [];
  for (let start = body; start + HEADER_BYTES <= end;) {
    const header = await file.view(start, LONG_HEADER_BYTES);
    const isLong = header.getUint32(0) === 1 && start + LONG_HEADER_BYTES <= end;
    const size = isLong ? header.getUint32(8) * 2 ** 32 + header.getUint32(12) : header.getUint32(0) || end - start;
    const headerBytes = isLong ? LONG_HEADER_BYTES : HEADER_BYTES;
    if (size < headerBytes) break;
    boxes.push({
      type: await file.text(start + 4, 4),
      start,
      body: start + headerBytes,
      end: Math.min(start + size, end),
    });
    start += size;
  }
  return boxes;
}

/** Turns the box into padding. */
export async function eraseBox(/** @type {EditedFile} */ file, /** @type {Box} */ { start, body, end }) {
  await file.write(start + 4, "free");
  await file.zero(body, end - body);
}
