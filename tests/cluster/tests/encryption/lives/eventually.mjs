import { setTimeout as sleep } from "node:timers/promises";

const DEADLINE_MS = Number(process.env.DEADLINE_MS ?? 60_000);

/** Waits until the check gives something, and returns that. `what` may be a function that describes the last state. */
export async function eventually(what, check) {
  const giveUpMs = performance.now() + DEADLINE_MS;
  for (let pauseMs = 10; ; pauseMs = Math.min(200, pauseMs * 1.5)) {
    const found = await check();
    if (found) return found;
    if (performance.now() > giveUpMs) throw new Error(`not in time: ${typeof what === "function" ? what() : what}`);
    await sleep(pauseMs);
  }
}
