// Encrypts and decrypts files and their thumbnails, as `file_cipher.rs` of the Rust client does.
//
// Each file has its own key, used with nonce 0 for the file and nonce 1 for the thumbnail. Every member has that key,
// so the message also carries the SHA-256 of each ciphertext.

import { refused } from "../errors.js";
import { NONCE_BYTES, TAG_BYTES, aesKey, decrypt, encrypt } from "./aes.js";
import { bigEndian, concat, digest, fromBase64, randomBytes, toBase64 } from "./bytes.js";
import { checkedFile } from "./franking.js";

/** @typedef {import("./bytes.js").Bytes} Bytes */
/** @typedef {import("./franking.js").EncryptedFile} EncryptedFile */
/** @typedef {"file" | "thumbnail"} FilePart */
/** @typedef {{ content_type: string, bytes: Bytes, width?: number, height?: number }} NewPart */
/** A file to send. @typedef {NewPart & { name: string, duration_ms?: number, thumbnail?: NewPart }} NewFile */

export const ENCRYPTED_FILE_TYPE = "application/vnd.tertulia.encrypted";
const BYTES_MAX = { file: 256 * 1024 * 1024, thumbnail: 256 * 1024 };

function contextOf(/** @type {FilePart} */ part) {
  return { nonce: bigEndian(part === "thumbnail" ? 1 : 0, NONCE_BYTES), about: "tertulia/file/v1" };
}

/** Resolves with the file's description, still without its `attachment_key`, and the object to upload. */
export async function encryptFile(/** @type {NewFile} */ file) {
  const thumbnailBytes = file.thumbnail?.bytes.length ?? 0;
  if (thumbnailBytes > BYTES_MAX.thumbnail || file.bytes.length + thumbnailBytes > BYTES_MAX.file) {
    throw refused(
      "too_large",
      `a file can have at most ${BYTES_MAX.file} bytes, and a thumbnail ${BYTES_MAX.thumbnail}`,
    );
  }
  const secret = randomBytes(32);
  const key = await aesKey(secret);
  /** @type {Bytes[]} */
  const stored = [];
  const append = async (
    /** @type {FilePart} */ part,
    /** @type {NewPart} */ { content_type, bytes, width, height },
  ) => {
    const ciphertext = await encrypt(key, contextOf(part), bytes);
    stored.push(ciphertext);
    const sha256 = toBase64(await digest("SHA-256", ciphertext));
    return { content_type, size_bytes: ciphertext.length - TAG_BYTES, sha256, width, height };
  };
  const thumbnail = file.thumbnail && (await append("thumbnail", file.thumbnail));
  const { name, duration_ms } = file;
  const fields = { attachment_key: "", secret: toBase64(secret), name, thumbnail, duration_ms };
  const described = checkedFile({ ...fields, file: await append("file", file) });
  if (!described) throw refused("bad_request", "a file's name, type or dimensions are not valid");
  return { described, object: concat(stored) };
}

/**
 * Where a part's ciphertext is in the stored object.
 * @param {EncryptedFile} described
 * @param {FilePart} part
 */
export function rangeOf(described, part) {
  const wanted = described[part];
  if (!wanted) throw refused("not_found", "the file has no thumbnail");
  const start = part === "file" && described.thumbnail ? described.thumbnail.size_bytes + TAG_BYTES : 0;
  if (start + wanted.size_bytes > BYTES_MAX[part] + TAG_BYTES) throw refused("too_large", "the file is too large");
  return { start, end: start + wanted.size_bytes + TAG_BYTES };
}

/**
 * Rejects with `tampered` if any byte of the part is wrong or missing.
 * @param {EncryptedFile} described
 * @param {FilePart} part
 * @param {Bytes} object from its start to at least the end of the part
 */
export async function decryptFile(described, part, object) {
  const { start, end } = rangeOf(described, part);
  const [ciphertext, secret] = [object.subarray(start, end), fromBase64(described.secret)];
  const isSame = object.length >= end && toBase64(await digest("SHA-256", ciphertext)) === described[part]?.sha256;
  const bytes = isSame && secret && (await decrypt(await aesKey(secret), contextOf(part), ciphertext));
  if (!bytes) throw refused("tampered", "the file was modified or truncated");
  return bytes;
}
