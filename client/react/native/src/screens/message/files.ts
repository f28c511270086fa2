import type { Attachment } from "tertulia-client";
import { fileKindOf, type ShownFile } from "tertulia-client/views";

export const kindOf = (file: Partial<Attachment>) => fileKindOf(file, ["image/heic", "image/heif"]);

export const isPhoto = (file: Partial<Attachment>) => kindOf(file) === "photo";

export const isVisual = (file: ShownFile) => ["photo", "video"].includes(kindOf(file));

export function ratioOf({ width, height, thumbnail }: ShownFile): number {
  return thumbnail ? ratioOf(thumbnail) : width && height ? width / height : 4 / 3;
}

/** The sender chooses the hash, and expo-image's iOS decoder checks neither its length nor that it has a size. */
export function safePlaceholder(hash = "") {
  if (!/^[A-Za-z\d+/]{7,64}={0,2}$/.test(hash)) return undefined;
  const thumbhash = hash.replace(/=/g, "").padEnd(64, "A");
  return atob(thumbhash).charCodeAt(3) & 7 ? { thumbhash } : undefined;
}
