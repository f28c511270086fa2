// Decrypts events, and checks that each is what it claims to be. The plaintext names its event, so the server can
// neither move a message, nor change its sender, nor apply an edit to another message.

import { digest, isId, isSameUser, isText, isUser, parsed, toBase64, utf8 } from "../crypto/bytes.js";
import { franked } from "../crypto/franking.js";
import { checkedDetails } from "./details.js";
import { inboundAt, inboundKey, noteMissing, value } from "./inbound.js";
import { ALGORITHM, meetOwn } from "./outbound.js";
import { isSameDevice } from "./records.js";

/** @typedef {import("tertulia-client").Event} Event */
/**
 * @typedef {{ state: "decrypted", disclosure: import("../crypto/franking.js").Disclosure,
 *   details?: import("./details.js").Details }
 *   | { state: "key_missing" | "failed" }} Decryption
 */

/** @type {Decryption} */
const FAILED = { state: "failed" };
const SESSION_ID_BYTES = 64;

/** The message whose text an event has. */
const messageOf = (/** @type {Event} */ event) => (event.kind === "edit" ? event.message_id : event.id);

/** Everything of an event that `decrypt` depends on. */
export function claimsOf(/** @type {Event} */ event) {
  const { conversation_id, sender_id, kind, temp_id, ciphertext, nonce, tag, key_version, algorithm } = event;
  const message = [kind, messageOf(event), event.edited_at_ms !== undefined];
  return JSON.stringify([conversation_id, sender_id, temp_id, message, ciphertext, nonce, tag, key_version, algorithm]);
}

/**
 * @param {any} plaintext
 * @param {Event} event
 */
function names(plaintext, event) {
  const isFrom = isSameUser(plaintext?.sender_id, event.sender_id) && plaintext.device_id === event.tag;
  if (!isFrom || plaintext.conversation_id !== event.conversation_id) return false;
  if (event.kind === "edit") return plaintext.temp_id === event.temp_id && plaintext.message_id === event.message_id;
  // It has the text of an edit, whose own `temp_id` is that of another event.
  if (event.edited_at_ms !== undefined) return plaintext.message_id === event.id;
  return plaintext.temp_id === event.temp_id && (plaintext.message_id ?? null) === null;
}

/**
 * What names an event's key, or `null` if it is malformed. A message of this device shows whether its storage is an
 * older copy.
 * @param {import("./records.js").Transaction} tx
 * @param {Event} event
 */
export async function inspect(tx, event) {
  const { conversation_id: conversation, sender_id: sender, ciphertext, nonce = "", tag, key_version: id } = event;
  const hasIds =
    isId(conversation) && isUser(sender) && isId(tag) && isId(messageOf(event)) && isText(id, SESSION_ID_BYTES);
  if (!hasIds || event.algorithm !== ALGORITHM || !isText(ciphertext) || !isText(nonce)) return null;
  const message = await tx.vodozemac.attempt("inspectMegolm", { ciphertext });
  if (!message) return null;
  const owner = { user: sender, device: tag };
  if (isSameDevice(owner, tx.me)) await meetOwn(tx, { id, index: message.index, conversation });
  return { owner, id, index: message.index, ciphertext, nonce };
}

/**
 * A missing session is noted, to be requested.
 * @param {import("./records.js").Transaction} tx
 * @param {Event} event
 * @returns {Promise<Decryption>}
 */
export async function decrypt(tx, event) {
  const message = await inspect(tx, event);
  if (!message) return FAILED;
  const { owner, id, ciphertext, nonce } = message;
  const { conversation_id: conversation, sender_id: sender } = event;
  const inbound = await inboundAt(tx, inboundKey(owner, id));
  if (inbound && inbound.conversation !== conversation) return FAILED;
  const opened = inbound ? await tx.vodozemac.attempt("decryptMegolm", { pickle: inbound.pickle, ciphertext }) : {};
  if (!opened) return FAILED;
  if (!inbound || opened.plaintext === undefined) {
    await noteMissing(tx, { owner, conversation }, id, event.created_at_ms);
    return { state: "key_missing" };
  }
  const plaintext = parsed(opened.plaintext);
  const disclosure = names(plaintext, event) && (await franked(plaintext, { conversation, sender }, nonce));
  if (!disclosure) return FAILED;
  // Each index of a session belongs to one text of one message.
  const use = `${messageOf(event)} ${toBase64(await digest("SHA-256", utf8(opened.plaintext)))}`;
  const uses = await tx.record(`uses/${inboundKey(owner, id)}`, /** @type {Record<number, string>} */ ({}));
  if ((uses[message.index] ??= use) !== use) return FAILED;
  await value(tx, inbound);
  return { state: "decrypted", disclosure, details: checkedDetails(plaintext) };
}
