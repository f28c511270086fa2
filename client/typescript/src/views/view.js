// A value derived from the client's state. Creating or reading a view needs no cleanup.

import { Emitter } from "../events.js";
import { share } from "./share.js";

/** @typedef {import("../client/client.js").Client} Client */
/** @typedef {(atMs: number) => void} ExpireAt says that the value changes at this time, without any event */

/**
 * @template T
 * @typedef {object} View
 * @property {(listener: () => void) => () => void} subscribe the listener is called when there is a new snapshot
 * @property {() => T} getSnapshot
 * @property {() => void} refresh computes it again, after a change outside the client
 */

/** Timers stand still while a device sleeps, so the clock is read this often. */
const WAIT_MAX_MS = 10_000;

/**
 * @template T
 * @param {Client} client
 * @param {(expireAt: ExpireAt) => T} compute
 * @param {(isWatched: boolean) => void} [effect] runs after each change while there are subscribers, and after the last
 * @returns {View<T>}
 */
export function select(client, compute, effect) {
  const emitter = /** @type {Emitter<{ change: [] }>} */ (new Emitter());
  /** @type {T} */
  let snapshot;
  /** @type {T} */
  let announced;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  let [version, expiresAtMs, subscribers] = [-1, Infinity, 0];
  let detach = () => {};

  function getSnapshot() {
    if (version === client.version && Date.now() < expiresAtMs) return snapshot;
    expiresAtMs = Infinity;
    const next = compute((atMs) => (expiresAtMs = Math.min(expiresAtMs, atMs)));
    version = client.version;
    return (snapshot = share(snapshot, next));
  }

  function update() {
    if (subscribers === 0) return;
    effect?.(true);
    getSnapshot();
    clearTimeout(timer);
    if (expiresAtMs < Infinity) timer = setTimeout(update, Math.min(WAIT_MAX_MS, expiresAtMs - Date.now()));
    if (Object.is(snapshot, announced)) return;
    announced = snapshot;
    emitter.emit("change");
  }

  function subscribe(/** @type {() => void} */ listener) {
    if (subscribers++ === 0) {
      detach = client.on("change", update);
      update();
    }
    const unsubscribe = emitter.on("change", listener);
    let isEnded = false;
    return () => {
      if (isEnded) return;
      isEnded = true;
      unsubscribe();
      if (--subscribers > 0) return;
      detach();
      clearTimeout(timer);
      effect?.(false);
    };
  }

  function refresh() {
    version = -1;
    update();
  }

  return { subscribe, getSnapshot, refresh };
}
