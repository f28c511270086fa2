// Requests missing sessions from the device that created them, and answers such requests.

import { fromCrockford, isSameUser } from "../crypto/bytes.js";
import { missingOf } from "./inbound.js";
import { write } from "./olm.js";
import { give, outboundOf } from "./outbound.js";
import { deviceOf, isSameDevice, isWithin, nameOf, pushBounded, removeWhere } from "./records.js";
import { readers } from "./trust.js";

/** @typedef {import("./records.js").Transaction} Transaction */
/** @typedef {{ from: import("./records.js").Address, id: string, conversation: string }} Request */

/** A session is requested again after each of these times, and then no more. */
const PAUSES_MS = [20_000, 2 * 60_000, 20 * 60_000, 3 * 60 * 60_000, 24 * 60 * 60_000];
/** Sessions that are requested in one turn. */
const ASKED_MAX = 50;
/** Requests that wait for an answer. Above it the oldest are dropped. */
const REQUESTS_MAX = 256;
/** The same device is given the same session at most so often. */
const ANSWER_AGAIN_MS = 10_000;

/** Other devices' pending requests, the oldest first. */
export const requestsOf = (/** @type {Transaction} */ tx) => tx.record("requests", /** @type {Request[]} */ ([]));

async function due(/** @type {Transaction} */ tx) {
  return (await missingOf(tx))
    .filter((it) => it.waitMs !== null && !isWithin(tx, it.sinceMs, it.waitMs))
    .slice(0, ASKED_MAX);
}

/** The users whose devices should be asked now. Prepare their sessions, then call `ask`. */
export async function toBeAsked(/** @type {Transaction} */ tx) {
  return [...new Set((await due(tx)).map((it) => it.owner.user))];
}

/**
 * Requests these users' sessions that are due. One that cannot be requested still counts as attempted.
 * @param {Transaction} tx
 * @param {string[]} users
 */
export async function ask(tx, users) {
  for (const missing of (await due(tx)).filter((it) => users.includes(it.owner.user))) {
    await write(tx, missing.owner, { type: "request", conversation_id: missing.conversation, session_id: missing.id });
    missing.sinceMs = tx.nowMs;
    missing.waitMs = PAUSES_MS[missing.times++] ?? null;
  }
}

/**
 * Keeps a request if it is for a session of this device.
 * @param {Transaction} tx
 * @param {Request} request
 */
export async function noteRequest(tx, request) {
  if ((await outboundOf(tx, request.id))?.conversation !== request.conversation) return;
  const requests = await requestsOf(tx);
  if (!requests.some((it) => it.id === request.id && isSameDevice(it.from, request.from))) {
    pushBounded(requests, request, REQUESTS_MAX);
  }
}

/**
 * Answers or ignores a request. Only a device of a current member gets a session, and only from the index at which it
 * was shared with it. A device that the server had not listed yet gets what was encrypted since the device was created
 * and since the last query that did not list it.
 * @param {Transaction} tx
 * @param {Request} request
 * @param {string[]} members
 */
export async function answer(tx, { from, id }, members) {
  removeWhere(await requestsOf(tx), (it) => it.id === id && isSameDevice(it.from, from));
  const [session, device] = [await outboundOf(tx, id), await deviceOf(tx, from)];
  const isReader =
    members.some((user) => isSameUser(user, from.user)) && (await readers(tx, from.user)).includes(from.device);
  if (!session || !device || !isReader) return;
  const name = nameOf(from);
  if (!session.shares[name]) {
    const wasFor = [tx.me, ...Object.values(session.shares).map((it) => it.to)].some((it) =>
      isSameUser(it.user, from.user),
    );
    // The device chooses the time in its id, but gains nothing beyond the last query.
    const sinceMs = Math.max(device.absentAtMs, Number(fromCrockford(from.device) >> 80n));
    const fromIndex = session.sealedAtMs.findIndex((atMs) => atMs >= sinceMs);
    if (!wasFor || fromIndex < 0) return;
    session.shares[name] = { to: from, fromIndex, isGiven: false, answeredAtMs: 0 };
  }
  const share = session.shares[name];
  if (isWithin(tx, share.answeredAtMs, ANSWER_AGAIN_MS)) return;
  Object.assign(share, { isGiven: false, answeredAtMs: tx.nowMs });
  await give(tx, session);
}
