// Finds where an MP4 or QuickTime file keeps its location: in the boxes for metadata (ISO/IEC 14496-12).
// They are overwritten with padding of the same size, so that no offset in the file changes.

export type ReadBytes = (offset: number, length: number) => Promise<Uint8Array> | Uint8Array;

export interface Patch {
  offset: number;
  bytes: Uint8Array<ArrayBuffer>;
}

const HEADER_BYTES = 8;
const LONG_HEADER_BYTES = 16;
const PADDING = [..."free"].map((it) => it.charCodeAt(0));
const FIRST_BOXES = ["ftyp", "moov", "mdat", "wide", "free", "skip"];

/** The metadata boxes, by parent box. A top-level `uuid` holds XMP, while one in a track is needed for playback. */
const METADATA: Record<string, string[]> = {
  file: ["meta", "udta", "uuid"],
  moov: ["meta", "udta"],
  trak: ["meta", "udta"],
};

/** Returns the patches in the order of the file; none for another format. */
export async function metadataPatches(read: ReadBytes, size: number): Promise<Patch[]> {
  const patches: Patch[] = [];

  async function walk(parent: string, offset: number, end: number) {
    while (offset + HEADER_BYTES <= end) {
      const header = await read(offset, LONG_HEADER_BYTES);
      const view = new DataView(header.buffer, header.byteOffset, header.byteLength);
      const type = String.fromCharCode(...header.subarray(4, HEADER_BYTES));
      if (offset === 0 && !FIRST_BOXES.includes(type)) return;
      const isLong = view.getUint32(0) === 1 && header.length === LONG_HEADER_BYTES;
      const length = isLong ? view.getUint32(8) * 2 ** 32 + view.getUint32(12) : view.getUint32(0) || end - offset;
      const headerLength = isLong ? LONG_HEADER_BYTES : HEADER_BYTES;
      if (length < headerLength || offset + length > end) return;
      if (METADATA[parent].includes(type)) {
        const bytes = new Uint8Array(length);
        bytes.set(header.subarray(0, headerLength));
        bytes.set(PADDING, 4);
        patches.push({ offset, bytes });
      } else if (type === (parent === "file" ? "moov" : "trak") && parent !== "trak") {
        await walk(type, offset + headerLength, offset + length);
      }
      offset += length;
    }
  }

  await walk("file", 0, size);
  return patches;
}
