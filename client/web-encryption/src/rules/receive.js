// Handles messages from other devices.

import { internalUserId } from "tertulia-client";

import { isId, isText } from "../crypto/bytes.js";
import { keepConfirmation } from "./additions.js";
import { keepInbound } from "./inbound.js";
import { noteRequest } from "./missing.js";
import { read, readAsRecovery } from "./olm.js";
import { isStrangerTo } from "./recipients.js";
import { addUser, deviceOf, isSameDevice, pushBounded } from "./records.js";
import { takeStatements } from "./statements.js";
import { afterChangesOf } from "./trust.js";

/** @typedef {import("./records.js").Address} Address */
/** @typedef {import("./records.js").Transaction} Transaction */
/**
 * An item of `GET /v1/keys/messages/{device_id}`.
 * @typedef {{ position: number, id: string, sender_id: string, sender_device_id: string, body: string }} WaitingMessage
 */

/** Ids of messages that are remembered: more than a queue at the server holds. */
export const REMEMBERED_MAX = 1_024;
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
  for (const from of messages.map(senderOf))
    if (!isSameDevice(from, tx.me) && !(await deviceOf(tx, from))) addUser(users, from.user);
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
    if (await changesDevices(tx, from.user, letter)) addUser(changed, from.user);
    await take(tx, from, letter.body);
  }
  return afterChangesOf(tx, changed);
}

/**
 * Takes the sessions in letters to the user's recovery device. `count` is the number of those that were new.
 * @param {Transaction} tx
 * @param {import("./olm.js").RecoveryAccount} account
 * @param {WaitingMessage[]} messages
 */
export async function collect(tx, account, messages) {
  /** @type {string[]} */
  const changed = [];
  let count = 0;
  for (const message of messages) {
    const from = senderOf(message);
    const letter = await readAsRecovery(tx, account, from, message.body);
    if (!letter) continue;
    // Otherwise a server could deliver a user's keys here, and withhold their removals.
    if (await changesDevices(tx, from.user, letter)) addUser(changed, from.user);
    if (letter.body.type !== "session" || !(await mayConcern(tx, from.user, letter.body))) continue;
    if (await takeSession(tx, from, letter.body, { isRestored: true })) count++;
  }
  return { ...(await afterChangesOf(tx, changed)), count };
}

/**
 * Takes a letter's statements. Resolves with whether it shows anything new about the user's devices.
 * @param {Transaction} tx
 * @param {string} user
 * @param {import("./olm.js").Letter} letter
 */
async function changesDevices(tx, user, { statements, isFromNewDevice }) {
  return (await takeStatements(tx, user, statements)) || isFromNewDevice;
}

/**
 * Whether a body names a conversation that its sender can be in.
 * @param {Transaction} tx
 * @param {string} user
 * @param {any} body
 */
async function mayConcern(tx, user, { conversation_id: conversation, conversation_key: key }) {
  return isId(conversation) && !(await isStrangerTo(tx, conversation, user, key));
}

/**
 * @param {Transaction} tx
 * @param {Address} owner
 * @param {any} body
 * @param {{ isRestored?: boolean }} [source]
 */
async function takeSession(tx, owner, { conversation_id: conversation, session_key: sessionKey }, source) {
  const session = await tx.vodozemac.attempt("importMegolm", { sessionKey });
  return session !== null && keepInbound(tx, { owner, conversation }, session, source);
}

/**
 * A kind of body from a newer client is ignored.
 * @param {Transaction} tx
 * @param {Address} from
 * @param {any} body
 */
async function take(tx, from, body) {
  if (!(await mayConcern(tx, from.user, body))) return;
  const { type, conversation_id: conversation, session_id, device_id, digest, at_ms } = body;
  if (type === "session") {
    await takeSession(tx, from, body);
  } else if (type === "request" && isText(session_id, DIGEST_BYTES)) {
    const before = Number.isInteger(body.before) && body.before >= 0 ? body.before : undefined;
    await noteRequest(
      tx,
      { from, id: session_id, conversation, before, reports: body.reports === true },
      isId(device_id) ? device_id : tx.me.device,
    );
  } else if (type === "added" && isText(digest, DIGEST_BYTES) && Number.isSafeInteger(at_ms)) {
    await keepConfirmation(tx, from.user, { digest, device: from.device, atMs: at_ms });
  }
}
