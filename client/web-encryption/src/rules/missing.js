// Requests missing sessions from the device that created them, and answers such requests. A request that cannot be met is how
// a sender learns that somebody cannot read.

import { isSameUser } from "../crypto/bytes.js";
import { inboundAt, inboundKey, missingOf } from "./inbound.js";
import { write } from "./olm.js";
import { give, outboundOf } from "./outbound.js";
import { pairOf } from "./pairs.js";
import {
  contactOf,
  createdAtMs,
  deviceOf,
  isSameDevice,
  isWithin,
  nameOf,
  pushBounded,
  removeWhere,
} from "./records.js";
import { readers } from "./trust.js";
import { ALL, noteUnreadable } from "./unreadable.js";

/** @typedef {import("./records.js").Transaction} Transaction */
/**
 * The requester lacks the session below the index `before`, or all of it. With `reports`, its read mark passes no message that it
 * cannot read without a report to the server (ADR 70).
 * @typedef {{ from: import("./records.js").Address, id: string, conversation: string, before?: number, reports?: boolean }} Request
 */

/** A session is requested again after each of these times, and then no more. */
export const PAUSES_MS = [20_000, 2 * 60_000, 20 * 60_000, 3 * 60 * 60_000, 24 * 60 * 60_000];
/** Sessions that are requested in one turn. */
const ASKED_MAX = 50;
/** Requests that wait for an answer. Above it the oldest are dropped. */
export const REQUESTS_MAX = 256;
/** The same device is given the same session at most so often. */
export const ANSWER_AGAIN_MS = 10_000;

/** Other devices' pending requests, the oldest first. */
export const requestsOf = (/** @type {Transaction} */ tx) => tx.record("requests", /** @type {Request[]} */ ([]));

export async function due(/** @type {Transaction} */ tx) {
  return (await missingOf(tx))
    .filter((it) => it.waitMs !== null && !isWithin(tx, it.sinceMs, it.waitMs))
    .slice(0, ASKED_MAX);
}

/**
 * Holds back the requests to users who are blocked, and starts them anew after the block. The server would discard the
 * answers, and repeated requests would reveal the block. Resolves with the users for whom some are held.
 * @param {Transaction} tx
 * @param {(user: string) => boolean} isBlocked
 */
export async function hold(tx, isBlocked) {
  const all = await missingOf(tx);
  for (const missing of all) {
    if (isBlocked(missing.owner.user)) Object.assign(missing, { isHeld: true, waitMs: null });
    else if (missing.isHeld) Object.assign(missing, { isHeld: false, times: 0, waitMs: 0 });
  }
  return [...new Set(all.filter((it) => it.isHeld).map((it) => it.owner.user))];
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
    const { owner, conversation, id, isOlder, isFound, times } = missing;
    const before = (await inboundAt(tx, inboundKey(owner, id)))?.firstIndex;
    const { key: conversation_key } = await pairOf(tx, conversation);
    // The sender's other devices can only show it. That a new device lacks old keys says nothing about a block.
    const isForAll = isOlder && (times === 0 || isFound) && !isSameUser(owner.user, tx.me.user);
    for (const device of isForAll ? (await contactOf(tx, owner.user)).devices.map((it) => it.id) : [owner.device]) {
      const request = {
        conversation_id: conversation,
        conversation_key,
        session_id: id,
        device_id: owner.device,
        before,
        reports: isOlder || undefined,
      };
      await write(tx, { user: owner.user, device }, { type: "request", ...request });
    }
    missing.sinceMs = tx.nowMs;
    missing.waitMs = PAUSES_MS[missing.times++] ?? null;
    if (isFound) removeWhere(await missingOf(tx), (it) => it === missing);
  }
}

/**
 * Keeps a request if it is for a session of this user.
 * @param {Transaction} tx
 * @param {Request} request
 * @param {string} device the one that created the session
 */
export async function noteRequest(tx, request, device) {
  const session = await inboundAt(tx, inboundKey({ user: tx.me.user, device }, request.id));
  if (session?.conversation !== request.conversation) return;
  const requests = await requestsOf(tx);
  removeWhere(requests, (it) => it.id === request.id && isSameDevice(it.from, request.from));
  pushBounded(requests, request, REQUESTS_MAX);
}

/**
 * Answers or ignores a request. Only a device of a current member gets a session, and only from the index at which it
 * was shared with it. What it then still lacks is recorded as unreadable.
 * @param {Transaction} tx
 * @param {Request} request
 * @param {string[]} members
 */
export async function answer(tx, request, members) {
  const { from, id, before = ALL } = request;
  removeWhere(
    await requestsOf(tx),
    (it) => it.id === id && isSameDevice(it.from, from) && it.before === request.before,
  );
  const isReader =
    members.some((user) => isSameUser(user, from.user)) && (await readers(tx, from.user)).includes(from.device);
  if (!isReader) return;
  const session = await outboundOf(tx, id);
  const share = session && (session.shares[nameOf(from)] ?? (await lateShare(tx, session, from)));
  if (!isSameUser(from.user, tx.me.user))
    await noteUnreadable(tx, id, from.user, Math.min(before, share?.fromIndex ?? ALL), request);
  if (!share || share.fromIndex >= before || isWithin(tx, share.answeredAtMs, ANSWER_AGAIN_MS)) return;
  Object.assign(share, { isGiven: false, answeredAtMs: tx.nowMs });
  await give(tx, session);
}

/**
 * A device that a cached list did not have yet gets what was encrypted since the device was created and since the last query
 * that did not list it.
 * @param {Transaction} tx
 * @param {import("./outbound.js").Outbound} session
 * @param {import("./records.js").Address} to
 */
async function lateShare(tx, { shares, sealedAtMs }, to) {
  const wasFor = [tx.me, ...Object.values(shares).map((it) => it.to)].some((it) => isSameUser(it.user, to.user));
  // The device chooses the time in its id, but gains nothing beyond the last query.
  const sinceMs = Math.max((await deviceOf(tx, to))?.absentAtMs ?? Infinity, createdAtMs(to.device));
  const fromIndex = sealedAtMs.findIndex((atMs) => atMs >= sinceMs);
  if (!wasFor || fromIndex < 0) return null;
  return (shares[nameOf(to)] = { to, fromIndex, isGiven: false, answeredAtMs: 0 });
}
