import type { Attachment, MessageItem } from "tertulia-client";
import { withoutControls } from "tertulia-client/text";

/** An attachment, or a file that is being uploaded, with its index among the message's files. */
export type ShownFile = Omit<Attachment, "key"> & { index: number; thumbnail?: ShownFile };

/** A larger picture is a file: it is downloaded only when the user asks. */
const PHOTO_BYTES_MAX = 20_000_000;

export const isPhoto = ({ content_type = "", size_bytes = 0 }: Partial<Attachment>) =>
  /^image\/(avif|gif|hei[cf]|jpeg|png|webp)$/i.test(content_type) && size_bytes <= PHOTO_BYTES_MAX;

export function kindOf(file: Partial<Attachment>) {
  const [family] = (file.content_type ?? "").toLowerCase().split("/");
  if (isPhoto(file)) return "photo";
  if (family === "audio") return file.waveform ? "voice" : "audio";
  return family === "video" ? "video" : "file";
}

export const isVisual = (file: ShownFile) => ["photo", "video"].includes(kindOf(file));

function allFilesOf(message: Partial<MessageItem>): ShownFile[] {
  const { attachments = [], files = [], uploads, decryptState = "not_encrypted" } = message;
  const isEncrypted = message.isEncrypted ?? decryptState !== "not_encrypted";
  const all = uploads ?? (isEncrypted ? files : attachments);
  return all.map((file, index) => ({ index, ...file, name: withoutControls(file.name) }));
}

/** The picture of the message's link card. */
export function cardPictureOf(message: Partial<MessageItem>) {
  return allFilesOf(message).find((file) => file.index === message.link?.picture && isPhoto(file));
}

/** The files that are shown on their own, which excludes video thumbnails and a link card's picture. */
export function filesOf(message: Partial<MessageItem>): ShownFile[] {
  const all = allFilesOf(message).map((file, _, files) => {
    const thumbnail = kindOf(file) === "video" && files.find((it) => it.thumbnail_of === file.index && isPhoto(it));
    return thumbnail ? { ...file, thumbnail } : file;
  });
  const parts = [cardPictureOf(message)?.index, ...all.map((file) => file.thumbnail?.index)];
  return all.filter((file) => !parts.includes(file.index));
}

export function ratioOf({ width, height, thumbnail }: ShownFile): number {
  return thumbnail ? ratioOf(thumbnail) : width && height ? width / height : 4 / 3;
}

/** The sender chooses the hash, and expo-image's iOS decoder checks neither its length nor that it has a size. */
export function safePlaceholder(hash = "") {
  if (!/^[A-Za-z\d+/]{7,64}={0,2}$/.test(hash)) return undefined;
  const thumbhash = hash.replace(/=/g, "").padEnd(64, "A");
  return atob(thumbhash).charCodeAt(3) & 7 ? { thumbhash } : undefined;
}
