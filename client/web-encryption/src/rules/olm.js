// Olm sessions between two devices, and the letters that they carry. A letter names its sender and its recipient
// inside the ciphertext, so that a recipient cannot pass it on as if it were meant for someone else.

import { newUlid } from "tertulia-client";

import { isSameUser, isText, parsed } from "../crypto/bytes.js";
import { isRecovery } from "../crypto/recovery.js";
import { keyMessage, ownSignature } from "./account.js";
import { meetUnlisted } from "./devices.js";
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
 *   | { type: "request", conversation_id: string, session_id: string, device_id: string, before?: number }
 *   | { type: "added", conversation_id: string, digest: string, at_ms: number }
 *   | { type: "statements" }} Body
 */
/** `body` and `statements` are not checked yet. @typedef {{ body: any, statements: unknown[], isFromNewDevice: boolean }} Letter */
/** @typedef {{ address: Address, pickle: string, signingKey: string }} RecoveryAccount */

/** Sessions with one device. */
export const SESSIONS_MAX = 5;
/** Sessions, over all devices, that others have started and this device has not written to. */
export const STRANGERS_MAX = 2_000;
/** A session that seems broken is replaced at most so often, so that nonsense does not use up keys. */
export const BROKEN_AGAIN_MS = 60 * 60_000;

/** Letters in one session with a recovery device. Each is decrypted from the session's start, and vodozemac skips at most 2,000. */
export const RECOVERY_LETTERS_MAX = 1_000;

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
 * @param {{ statements?: import("./records.js").Statement[], gives?: string }} [details] `gives` is the id of the body's session
 */
export async function write(tx, to, body, { statements = [], gives } = {}) {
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
    ...{ body, statements, signature: await ownSignature(tx) },
  });
  const message = await tx.vodozemac.attempt("encryptOlm", { pickle: session.pickle, plaintext });
  if (!message) return false;
  session.pickle = message.pickle;
  if (isRecovery(to.device)) {
    session.letters = (session.letters ?? 0) + 1;
    if (session.letters >= RECOVERY_LETTERS_MAX) Object.assign(device, { isBroken: true, claimedAtMs: 0 });
  }
  // Whoever writes gets the statements, so sending them does not make a stranger a contact.
  if (body.type !== "statements") removeWhere(await strangersOf(tx), (it) => it.id === session.id);
  const text = `olm1.${message.kind}.${message.body}`;
  const holdsUp = body.type === "session" ? body.conversation_id : undefined;
  (await queueOf(tx)).push({
    id: newUlid(),
    to,
    body: text,
    attempts: 0,
    sinceMs: tx.nowMs,
    waitMs: 0,
    holdsUp,
    gives,
  });
  return true;
}

/**
 * Decrypts a letter. Resolves with `null` if it cannot be read, or is not from this sender to this device. Fetch the devices
 * of an unknown sender first.
 * @param {Transaction} tx
 * @param {Address} from
 * @param {string} text
 * @returns {Promise<Letter | null>}
 */
export async function read(tx, from, text) {
  const sealed = isSameDevice(from, tx.me) ? null : await inspect(tx, from, text);
  if (!sealed) return null;
  const { message, sessionId: id, oneTimeKey } = sealed;
  const device = await deviceOf(tx, from);
  // Never a second session from the same start: that would be a replay.
  const candidates = device?.sessions.filter((it) => !id || it.id === id) ?? [];
  const isFirst = id !== undefined && candidates.length === 0;
  const opened = isFirst ? await accept(tx, { id, oneTimeKey, message }) : await decrypt(tx, candidates, message);
  if (!opened) {
    if (device) device.isBroken ||= !isWithin(tx, device.claimedAtMs, BROKEN_AGAIN_MS);
    return null;
  }
  const to = { address: tx.me, signingKey: tx.identity.signingKey };
  const letter = await letterIn(tx, opened.plaintext, { from, to, identityKey: sealed.identityKey });
  const sender = await deviceOf(tx, from);
  if (sender) use(sender, opened.session);
  if (sender && isFirst) await begun(tx, from, sender);
  return letter;
}

/**
 * The same for a letter to the user's recovery device. Its account never changes, so any device can read any letter.
 * @param {Transaction} tx
 * @param {RecoveryAccount} to
 * @param {Address} from
 * @param {string} text
 */
export async function readAsRecovery(tx, to, from, text) {
  const sealed = await inspect(tx, from, text);
  const opened =
    sealed && (await tx.vodozemac.attempt("acceptOlm", { account: to.pickle, message: sealed.message, otherKeys: [] }));
  return opened && letterIn(tx, opened.plaintext, { from, to, identityKey: sealed.identityKey });
}

/**
 * The Olm message in a text, unless nothing is taken from its sender.
 * @param {Transaction} tx
 * @param {Address} from
 * @param {string} text
 */
async function inspect(tx, from, text) {
  const [, kind, body] = /^olm1\.([01])\.(.*)$/.exec(text) ?? [];
  const [contact, device] = [await contactOf(tx, from.user), await deviceOf(tx, from)];
  if (!body || isRecovery(from.device) || device?.state === "refused") return null;
  if (device && isRemoved(contact, device.signingKey)) return null;
  const message = { kind: Number(kind), body };
  const start = await tx.vodozemac.attempt("inspectOlm", { message });
  const known = isSameDevice(from, tx.me) ? tx.identity : device;
  if (!start || (known && start.sessionId && start.identityKey !== known.identityKey)) return null;
  return { ...start, message };
}

/**
 * Checks whom a decrypted letter names. A sender that the server does not list proves its keys by its own signature.
 * @param {Transaction} tx
 * @param {string} plaintext
 * @param {{ from: Address, to: { address: Address, signingKey: string }, identityKey?: string }} envelope
 * @returns {Promise<Letter | null>}
 */
async function letterIn(tx, plaintext, { from, to, identityKey = "" }) {
  const letter = parsed(plaintext);
  const known = isSameDevice(from, tx.me) ? tx.identity : await deviceOf(tx, from);
  const signingKey = known?.signingKey ?? letter?.from?.signing_key;
  if (!names(letter?.from, from, signingKey) || !names(letter.to, to.address, to.signingKey)) return null;
  if (!known) {
    const { signature } = letter;
    const keys = {
      user_id: from.user,
      device_id: from.device,
      identity_key: identityKey,
      signing_key: signingKey,
      signature,
    };
    if (!isText(signingKey) || !isText(signature) || !(await meetUnlisted(tx, keys))) return null;
  }
  const statements = Array.isArray(letter.statements) ? letter.statements : [];
  return { body: letter.body ?? {}, statements, isFromNewDevice: !known };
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
 * @param {Device["sessions"]} sessions
 * @param {import("../crypto/vodozemac.js").OlmMessage} message
 */
async function decrypt(tx, sessions, message) {
  for (const { id, pickle } of sessions) {
    const opened = await tx.vodozemac.attempt("decryptOlm", { pickle, message });
    if (opened) return { session: { id, pickle: opened.pickle }, plaintext: opened.plaintext };
  }
  return null;
}

/**
 * Takes a session that another device has started.
 * @param {Transaction} tx
 * @param {{ id: string, oneTimeKey?: string, message: import("../crypto/vodozemac.js").OlmMessage }} first
 */
async function accept(tx, { id, oneTimeKey = "", message }) {
  const account = await accountOf(tx);
  const { [oneTimeKey]: _, ...others } = account.keyIds ?? {};
  const otherKeys = Object.values(others);
  const opened = await tx.vodozemac.attempt("acceptOlm", { account: account.pickle, message, otherKeys });
  if (!opened) return null;
  account.keyIds = others;
  account.pickle = opened.account;
  return { session: { id, pickle: opened.pickle }, plaintext: opened.plaintext };
}

/**
 * The other device has started the session that is now in use.
 * @param {Transaction} tx
 * @param {Address} from
 * @param {Device} device
 */
async function begun(tx, from, device) {
  await tellAgain(tx, from.user, device);
  if (isSameUser(from.user, tx.me.user)) return;
  for (const oldest of pushBounded(await strangersOf(tx), { of: from, id: device.sessions[0].id }, STRANGERS_MAX)) {
    removeWhere((await deviceOf(tx, oldest.of))?.sessions ?? [], (it) => it.id === oldest.id);
  }
}
