// Renews a session's token before it expires. If that fails, the session ends with its token and the connection
// reconnects.

import { monotonicMs } from "../environment.js";
import { report } from "./patience.js";

/** Renewal starts after three quarters of the token's remaining time, but at most this long before it expires. */
const LEAD_MAX_MS = 30_000;
const PAUSE_MIN_MS = 1_000;
/** The longest delay that `setTimeout` accepts. A longer timer would fire at once. */
const PAUSE_MAX_MS = 2 ** 31 - 1;

/**
 * @typedef {object} RenewedSession
 * @property {import("./timers.js").Timers} timers cleared when the session ends
 * @property {() => boolean} isOpen
 * @property {() => Promise<string | null>} newToken
 * @property {(token: string) => Promise<number | undefined>} renew returns the token's lifetime if it got a new token
 */

/**
 * @param {RenewedSession} session
 * @param {number} leftMs until the token expires
 */
export function keepRenewed(session, leftMs) {
  if (leftMs <= 0 || !session.isOpen()) return;
  const expiresAtMs = monotonicMs() + leftMs;
  const waitMs = Math.max(PAUSE_MIN_MS, leftMs - Math.min(leftMs / 4, LEAD_MAX_MS));
  session.timers.set("renew", Math.min(waitMs, PAUSE_MAX_MS), async () => {
    let lifetimeMs;
    try {
      const token = await session.newToken();
      if (token === null || !session.isOpen()) return;
      lifetimeMs = await session.renew(token);
    } catch (error) {
      report("renew", error);
    }
    keepRenewed(session, lifetimeMs ?? expiresAtMs - monotonicMs());
  });
}
