// Chooses how a picture is sent, so that a sticker keeps its animation and its transparency.

/** The bytes to read from the start of a file. The chunks and boxes that identify its format precede the pixels. */
export const HEAD_BYTES = 4096;

const WEBP_ANIMATION = 0x02;
const WEBP_ALPHA = 0x10;
const HEIF_ALPHA = /urn:mpeg:(mpegB:cicp:systems:auxiliary:alpha|hevc:2015:auxid:1)/;

export interface ImageFormat {
  format: "gif" | "jpeg" | "png" | "webp";
  /** Re-encoding an animation would keep only its first frame. */
  isAnimated?: boolean;
}

/** `head` is the start of the file; empty if it cannot be read. */
export function formatOf(mimeType: string | undefined, head: Uint8Array): ImageFormat {
  const text = String.fromCharCode(...head);
  if (mimeType === "image/gif" || text.startsWith("GIF8")) return { format: "gif", isAnimated: true };
  if (text.startsWith("RIFF") && text.startsWith("WEBP", 8)) {
    const chunk = text.slice(12, 16);
    if (chunk === "VP8X" && head[20] & WEBP_ANIMATION) return { format: "webp", isAnimated: true };
    const hasAlpha = (chunk === "VP8X" && head[20] & WEBP_ALPHA) || (chunk === "VP8L" && head[24] & WEBP_ALPHA);
    return { format: hasAlpha ? "png" : "jpeg" };
  }
  if (text.startsWith("\x89PNG")) return { format: "png", isAnimated: text.split("IDAT")[0].includes("acTL") };
  if (text.startsWith("ftyp", 4) && HEIF_ALPHA.test(text)) return { format: "png" };
  return { format: mimeType === "image/png" || mimeType === "image/webp" ? "png" : "jpeg" };
}
