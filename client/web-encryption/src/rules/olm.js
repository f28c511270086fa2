// Olm sessions between two devices, and the letters that they carry. A letter names its sender and its recipient
// inside the ciphertext, so that a recipient cannot pass it on as if it were meant for someone else.

import { newUlid } from "tertulia-client";

import { isSameUser, parsed } from "../crypto/bytes.js";
import { keyMessage } from "./account.js";
import { accountOf, addUser, contactOf, deviceOf, isKnown, isSameDevice, isWithin } from "./records.js";
import { pushBounded, queueOf, removeWhere, untoldUsers } from "./records.js";
import { isRemoved, oneLetterOf } from "./statements.js";

/** @typedef {import("./records.js").Address} Address */
/** @typedef {import("./records.js").Device} Device */
/** @typedef {import("./records.js").Transaction} Transaction */
/**
 * An item of `POST /v1/keys/claim`.
 * @typedef {{ user_id: string, device_id: string, key_id: string, key: string, signature: string,
 *   fallback: boolean }} ClaimedKey
 */
/**
 * @typedef {{ type: "session", conversation_id: string, session_key: string, conversation_key?: string }
 *   | { type: "request", conversation_id: string, session_id: string }
 *   | { type: "added", conversation_id: string, digest: string, at_ms: number }
 *   | { type: "statements" }} Body
 */

/** Sessions with one device. */
const SESSIONS_MAX = 5;
/** Sessions, over all devices, that others have started and this device has not written to. */
const STRANGERS_MAX = 2_000;
/** A session that seems broken is replaced at most so often, so that nonsense does not use up keys. */
const BROKEN_AGAIN_MS = 60 * 60_000;

const strangersOf = (/** @type {Transaction} */ tx) =>
  tx.record("strangers", /** @type {{ of: Address, id: string }[]} */ ([]));

/**
 * Makes a working session the one that is written to.
 * @param {Device} device
 * @param {{ id: string, pickle: string }} session
 */
function use(device, session) {
  device.sessions = [session, ...device.sessions.filter((it) => it.id !== session.id)].slice(0, SESSIONS_MAX);
  device.isBroken = false;
}

/**
 * A new session may replace one that lost messages, so the statements are sent again.
 * @param {Transaction} tx
 * @param {string} user
 * @param {Device} device
 */
async function tellAgain(tx, user, device) {
  device.told = Math.min(device.told, 0);
  addUser(await untoldUsers(tx), user);
}

/**
 * Starts sessions with the claimed keys, which may cover only some of the devices.
 * @param {Transaction} tx
 * @param {Address[]} asked
 * @param {ClaimedKey[]} claimed
 * @param {(done: number) => void} [progress] is called before each device
 */
export async function beginSessions(tx, asked, claimed, progress) {
  const { pickle: account } = await accountOf(tx);
  for (const [done, address] of asked.entries()) {
    progress?.(done);
    const device = await deviceOf(tx, address);
    if (!device) continue;
    device.claimedAtMs = tx.nowMs;
    const key = claimed.find((it) => isSameDevice({ user: it.user_id, device: it.device_id }, address));
    if (!key || !isKnown(device)) continue;
    const signed = { message: keyMessage(address, key), key: device.signingKey, signature: key.signature };
    if (!(await tx.vodozemac.attempt("isSigned", signed))) continue;
    const session = await tx.vodozemac.attempt("beginOlm", {
      account,
      identityKey: device.identityKey,
      oneTimeKey: key.key,
    });
    if (!session) continue;
    use(device, session);
    await tellAgain(tx, address.user, device);
  }
}

/**
 * Encrypts a letter and queues it. Resolves with `false` if the device has no session, or may not be written to.
 * @param {Transaction} tx
 * @param {Address} to
 * @param {Body} body
 * @param {import("./records.js").Statement[]} [statements]
 */
export async function write(tx, to, body, statements = []) {
  const device = await deviceOf(tx, to);
  const session = device?.sessions[0];
  if (!device || !session || !isKnown(device)) return false;
  if (body.type === "session") {
    // The server can withhold other letters, but nobody reads on without learning of the newest removals.
    statements = oneLetterOf((await contactOf(tx, tx.me.user)).statements.filter((it) => it.keeps).reverse());
  }
  const plaintext = JSON.stringify({
    from: { user_id: tx.me.user, device_id: tx.me.device, signing_key: tx.identity.signingKey },
    to: { user_id: to.user, device_id: to.device, signing_key: device.signingKey },
    ...{ body, statements },
  });
  const message = await tx.vodozemac.attempt("encryptOlm", { pickle: session.pickle, plaintext });
  if (!message) return false;
  session.pickle = message.pickle;
  // Whoever writes gets the statements, so sending them does not make a stranger a contact.
  if (body.type !== "statements") removeWhere(await strangersOf(tx), (it) => it.id === session.id);
  const text = `olm1.${message.kind}.${message.body}`;
  (await queueOf(tx)).push({ id: newUlid(), to, body: text, attempts: 0, sinceMs: tx.nowMs, waitMs: 0 });
  return true;
}

/**
 * Decrypts a letter. Resolves with `null` if it cannot be read, or is not from this sender to this device. Its `body`
 * and `statements` are not checked yet.
 * @param {Transaction} tx
 * @param {Address} from
 * @param {string} text
 * @returns {Promise<{ body: any, statements: unknown[] } | null>}
 */
export async function read(tx, from, text) {
  const device = await deviceOf(tx, from);
  const [, kind, body] = /^olm1\.([01])\.(.*)$/.exec(text) ?? [];
  if (!device || !body || device.state === "refused" || isRemoved(await contactOf(tx, from.user), device.signingKey))
    return null;
  const message = { kind: Number(kind), body };
  const start = await tx.vodozemac.attempt("inspectOlm", { message });
  if (!start || (start.sessionId && start.identityKey !== device.identityKey)) return null;
  // Never a second session from the same start: that would be a replay.
  const candidates = device.sessions.filter((it) => !start.sessionId || it.id === start.sessionId);
  const plaintext =
    start.sessionId && candidates.length === 0
      ? await accept(tx, from, device, { id: start.sessionId, oneTimeKey: start.oneTimeKey, message })
      : await decrypt(tx, device, candidates, message);
  if (plaintext === null) {
    device.isBroken ||= !isWithin(tx, device.claimedAtMs, BROKEN_AGAIN_MS);
    return null;
  }
  const letter = parsed(plaintext);
  if (!names(letter?.from, from, device.signingKey) || !names(letter.to, tx.me, tx.identity.signingKey)) return null;
  return { body: letter.body ?? {}, statements: Array.isArray(letter.statements) ? letter.statements : [] };
}

/**
 * @param {any} party
 * @param {Address} address
 * @param {string} signingKey
 */
function names(party, { user, device }, signingKey) {
  return isSameUser(party?.user_id, user) && party.device_id === device && party.signing_key === signingKey;
}

/**
 * @param {Transaction} tx
 * @param {Device} device
 * @param {Device["sessions"]} sessions
 * @param {import("../crypto/vodozemac.js").OlmMessage} message
 */
async function decrypt(tx, device, sessions, message) {
  for (const { id, pickle } of sessions) {
    const opened = await tx.vodozemac.attempt("decryptOlm", { pickle, message });
    if (!opened) continue;
    use(device, { id, pickle: opened.pickle });
    return opened.plaintext;
  }
  return null;
}

/**
 * Takes a session that the other device has started.
 * @param {Transaction} tx
 * @param {Address} from
 * @param {Device} device
 * @param {{ id: string, oneTimeKey?: string, message: import("../crypto/vodozemac.js").OlmMessage }} first
 */
async function accept(tx, from, device, { id, oneTimeKey = "", message }) {
  const account = await accountOf(tx);
  const { [oneTimeKey]: _, ...others } = account.keyIds ?? {};
  const otherKeys = Object.values(others);
  const begun = await tx.vodozemac.attempt("acceptOlm", { account: account.pickle, message, otherKeys });
  if (!begun) return null;
  account.keyIds = others;
  account.pickle = begun.account;
  use(device, { id, pickle: begun.pickle });
  await tellAgain(tx, from.user, device);
  if (isSameUser(from.user, tx.me.user)) return begun.plaintext;
  for (const oldest of pushBounded(await strangersOf(tx), { of: from, id }, STRANGERS_MAX)) {
    removeWhere((await deviceOf(tx, oldest.of))?.sessions ?? [], (it) => it.id === oldest.id);
  }
  return begun.plaintext;
}
