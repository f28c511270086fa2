// Handles messages from other devices.

import { internalUserId } from "tertulia-client";

import { isId, isText } from "../crypto/bytes.js";
import { keepConfirmation } from "./additions.js";
import { keepInbound } from "./inbound.js";
import { noteRequest } from "./missing.js";
import { read } from "./olm.js";
import { isStrangerTo } from "./recipients.js";
import { addUser, deviceOf, pushBounded } from "./records.js";
import { takeStatements } from "./statements.js";
import { afterChangesOf } from "./trust.js";

/** @typedef {import("./records.js").Transaction} Transaction */
/**
 * An item of `GET /v1/keys/messages/{device_id}`.
 * @typedef {{ position: number, id: string, sender_id: string, sender_device_id: string, body: string }} WaitingMessage
 */

/** Ids of messages that are remembered: more than a queue at the server holds. */
const REMEMBERED_MAX = 1_024;
/** SHA-256 and session ids, in base64. */
const DIGEST_BYTES = 43;

const senderOf = (/** @type {WaitingMessage} */ message) => ({
  user: message.sender_id,
  device: message.sender_device_id,
});

/**
 * The senders whose devices must be fetched before these messages can be read.
 * @param {Transaction} tx
 * @param {WaitingMessage[]} messages
 */
export async function strangers(tx, messages) {
  /** @type {string[]} */
  const users = [];
  for (const message of messages) if (!(await deviceOf(tx, senderOf(message)))) addUser(users, message.sender_id);
  return users;
}

/**
 * Processes messages in order. Unreadable ones are skipped: what they had is requested when it is needed.
 * @param {Transaction} tx
 * @param {WaitingMessage[]} messages
 */
export async function receive(tx, messages) {
  const received = await tx.record("received", /** @type {string[]} */ ([]));
  /** @type {string[]} */
  const changed = [];
  for (const message of messages) {
    const [name, from] = [internalUserId(message.sender_id) + message.id, senderOf(message)];
    if (received.includes(name)) continue;
    pushBounded(received, name, REMEMBERED_MAX);
    const letter = await read(tx, from, message.body);
    if (!letter) continue;
    if (await takeStatements(tx, from.user, letter.statements)) addUser(changed, from.user);
    await take(tx, from, letter.body);
  }
  return afterChangesOf(tx, changed);
}

/**
 * A kind of body from a newer client is ignored.
 * @param {Transaction} tx
 * @param {import("./records.js").Address} from
 * @param {any} body
 */
async function take(tx, from, body) {
  const { type, conversation_id: conversation, conversation_key, session_key, session_id, digest, at_ms } = body;
  if (!isId(conversation) || (await isStrangerTo(tx, conversation, from.user, conversation_key))) return;
  if (type === "session") {
    const session = await tx.vodozemac.attempt("importMegolm", { sessionKey: session_key });
    if (session) await keepInbound(tx, { owner: from, conversation }, session);
  } else if (type === "request" && isText(session_id, DIGEST_BYTES)) {
    await noteRequest(tx, { from, id: session_id, conversation });
  } else if (type === "added" && isText(digest, DIGEST_BYTES) && Number.isSafeInteger(at_ms)) {
    await keepConfirmation(tx, from.user, { digest, device: from.device, atMs: at_ms });
  }
}
