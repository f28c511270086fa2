import type { Attachment, MessageItem } from "tertulia-client";

import { withoutControls } from "../words/direction";

/** An attachment, or a file that is being uploaded. */
export type ShownFile = Omit<Attachment, "key"> & { index: number };

/** A larger picture is a file: it is downloaded only when the user asks. */
const PHOTO_BYTES_MAX = 20_000_000;

export const isPhoto = ({ content_type = "", size_bytes = 0 }: Partial<ShownFile>) =>
  /^image\/(avif|gif|heic|jpeg|png|webp)$/i.test(content_type) && size_bytes <= PHOTO_BYTES_MAX;

export function filesOf({ attachments = [], uploads, isEncrypted }: Partial<MessageItem>): ShownFile[] {
  if (isEncrypted) return [];
  return (uploads ?? attachments).map((file, index) => ({ ...file, index, name: withoutControls(file.name) }));
}

export const ratioOf = ({ width, height }: ShownFile) => (width && height ? width / height : 4 / 3);

/** The sender chooses the hash, and expo-image's iOS decoder checks neither its length nor that it has a size. */
export function safePlaceholder(hash = "") {
  if (!/^[A-Za-z\d+/]{7,64}={0,2}$/.test(hash)) return undefined;
  const thumbhash = hash.replace(/=/g, "").padEnd(64, "A");
  return atob(thumbhash).charCodeAt(3) & 7 ? { thumbhash } : undefined;
}
