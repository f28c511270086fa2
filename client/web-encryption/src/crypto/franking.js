// The commitment of a message to its content (ADR 37), as in `wire::franking`.

import { bigEndian, framed, fromBase64, idBytes, isText, toBase64, userBytes } from "./bytes.js";
import { primitives } from "./primitives.js";

/**
 * A file's bytes, or its thumbnail. `sha256` is of the ciphertext, and `size_bytes` of the plaintext.
 * @typedef {{ content_type: string, size_bytes: number, sha256: string, width: number | null, height: number | null }} Part
 */
/**
 * @typedef {{ attachment_key: string, secret: string, name: string, file: Part, thumbnail: Part | null,
 *   duration_ms: number | null }} EncryptedFile
 */
/** What a report sends. @typedef {{ key: string, content: string, files: EncryptedFile[] }} Disclosure */
/** @typedef {{ conversation: string, sender: string }} Context */

const MARK = ".f1.";
export const CONTENT_BYTES = 16 * 1024;
export const FILES_MAX = 10;
const ATTACHMENT_KEY_BYTES = 512;
const NAME_BYTES = 255;
const CONTENT_TYPE_BYTES = 127;

const has32Bytes = (/** @type {unknown} */ text) => fromBase64(text)?.length === 32;

const isCount = (/** @type {any} */ number, max = Number.MAX_SAFE_INTEGER) =>
  Number.isInteger(number) && number >= 0 && number <= max;

/** @returns {Part | null} */
function checkedPart(/** @type {any} */ part) {
  const { content_type, size_bytes, sha256, width = null, height = null } = part ?? {};
  const hasSides = [width, height].every((side) => side === null || isCount(side, 2 ** 32 - 1));
  const isValid = isText(content_type, CONTENT_TYPE_BYTES) && isCount(size_bytes) && has32Bytes(sha256) && hasSides;
  return isValid ? { content_type, size_bytes, sha256, width, height } : null;
}

/**
 * The fields that a commitment covers, or `null` if the server would not accept them in a report.
 * @returns {EncryptedFile | null}
 */
export function checkedFile(/** @type {any} */ described) {
  const { attachment_key, secret, name, thumbnail: preview = null, duration_ms = null } = described ?? {};
  const [file, thumbnail] = [checkedPart(described?.file), checkedPart(preview)];
  const isValid = isText(attachment_key, ATTACHMENT_KEY_BYTES) && isText(name, NAME_BYTES) && has32Bytes(secret);
  if (!isValid || !file || (preview !== null && !thumbnail) || (duration_ms !== null && !isCount(duration_ms)))
    return null;
  return { attachment_key, secret, name, file, thumbnail, duration_ms };
}

/**
 * The same for a whole disclosure. A message that could not be reported is neither sent nor shown.
 * @param {{ key: any, content: unknown, files: unknown }} disclosure
 * @returns {Disclosure | null}
 */
export function checkedDisclosure({ key, content, files }) {
  // HMAC pads short keys and hashes long ones, so it binds the key only if the length is fixed.
  if (!has32Bytes(key) || !isText(content, CONTENT_BYTES) || !Array.isArray(files) || files.length > FILES_MAX)
    return null;
  const checked = files.map(checkedFile).filter((file) => file !== null);
  return checked.length === files.length ? { key, content, files: checked } : null;
}

/**
 * @param {Disclosure} disclosure
 * @param {Context} context
 */
function macInput({ content, files }, { conversation, sender }) {
  const number = (/** @type {number | null} */ value) => (value === null ? "" : bigEndian(value, 8));
  const part = (/** @type {Part} */ it) => [
    it.content_type,
    it.sha256,
    ...[it.size_bytes, it.width, it.height].map(number),
  ];
  const described = files.flatMap(({ attachment_key, secret, name, duration_ms, file, thumbnail }) => [
    ...[attachment_key, secret, name, number(duration_ms), ...part(file)],
    ...(thumbnail ? [number(1), ...part(thumbnail)] : [number(0)]),
  ]);
  return framed("tertulia/franking/v1", [idBytes(conversation), userBytes(sender), content, ...described]);
}

/**
 * @param {Disclosure} disclosure
 * @param {Context} context
 */
async function commitmentOf(disclosure, context) {
  return toBase64(await primitives.hmac(fromBase64(disclosure.key) ?? new Uint8Array(), macInput(disclosure, context)));
}

/**
 * The `nonce` of a message: its index in the session, then the commitment.
 * @param {Disclosure} disclosure
 * @param {Context} context
 * @param {number} index
 */
export async function commit(disclosure, context, index) {
  return `${index}${MARK}${await commitmentOf(disclosure, context)}`;
}

/**
 * The content of a plaintext, if it is what `nonce` commits to or if the sender does not commit at all.
 * @param {{ content?: unknown, franking_key?: unknown, files?: unknown }} plaintext
 * @param {Context} context
 * @param {string} nonce
 */
export async function franked({ content, franking_key: key = null, files = [] }, context, nonce) {
  const disclosure = checkedDisclosure({ key: key ?? toBase64(new Uint8Array(32)), content, files });
  if (!disclosure) return null;
  if (!nonce.includes(MARK)) return key === null && disclosure.files.length === 0 ? disclosure : null;
  // The sender has the key too, so the time that this comparison takes reveals nothing.
  const commitment = nonce.slice(nonce.indexOf(MARK) + MARK.length);
  return key !== null && commitment === (await commitmentOf(disclosure, context)) ? disclosure : null;
}
