// What uploads and downloads share: cancellation, stall detection and a limit on how many run at once.

import { deadline } from "../client/timers.js";
import { abortController } from "../environment.js";
import { failure } from "../errors.js";

/** @typedef {import("../client/rest.js").Cancellation} Cancellation */
/** @typedef {{ signal: Cancellation, abort(): void }} Controller */

export const newController = () => /** @type {Controller} */ (abortController());

export const cancelled = () => failure("cancelled", "the transfer was cancelled", true);

/**
 * Rejects as soon as the signal is aborted, whatever the work does.
 * @template T
 * @param {Promise<T>} work
 * @param {Cancellation} [signal]
 * @returns {Promise<T>}
 */
export function unlessAborted(work, signal) {
  return new Promise((resolve, reject) => {
    const abort = () => reject(cancelled());
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
    work.then(resolve, reject).finally(() => signal?.removeEventListener("abort", abort));
  });
}

export async function pause(/** @type {number} */ ms, /** @type {Cancellation} */ signal) {
  let timer;
  try {
    await unlessAborted(new Promise((resolve) => (timer = setTimeout(() => resolve(null), ms))), signal);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Runs a transfer, and aborts it when it is cancelled or makes no progress.
 * @template T
 * @param {{ stallMs: number, signal?: Cancellation, progress?: (bytes: number) => void }} options
 * @param {(transfer: Omit<import("./types.js").Transfer, "url">) => Promise<T>} start
 */
export async function watched({ stallMs, signal, progress }, start) {
  if (signal?.aborted) throw cancelled();
  const controller = newController();
  const abort = () => controller.abort();
  let cancel = deadline(stallMs, abort);
  let reached = 0;
  const moved = (/** @type {number} */ bytes) => {
    if (!(bytes > reached)) return;
    reached = bytes;
    cancel();
    cancel = deadline(stallMs, abort);
    progress?.(bytes);
  };
  signal?.addEventListener("abort", abort);
  try {
    return await unlessAborted(start({ signal: controller.signal, progress: moved }), controller.signal);
  } catch (error) {
    throw controller.signal.aborted && !signal?.aborted ? new Error(`no progress for ${stallMs} ms`) : error;
  } finally {
    reached = Infinity;
    cancel();
    signal?.removeEventListener("abort", abort);
  }
}

export class Semaphore {
  #free;
  /** @type {Set<(value: null) => void>} */
  #waiting = new Set();

  constructor(/** @type {number} */ count) {
    this.#free = count;
  }

  /**
   * @template T
   * @param {Cancellation} signal
   * @param {() => Promise<T>} work
   */
  async run(signal, work) {
    while (this.#free === 0) {
      /** @type {(value: null) => void} */
      let wake = () => {};
      const woken = new Promise((resolve) => this.#waiting.add((wake = resolve)));
      await unlessAborted(woken, signal).finally(() => this.#waiting.delete(wake));
    }
    this.#free--;
    try {
      return await work();
    } finally {
      this.#free++;
      for (const wake of this.#waiting) wake(null);
    }
  }
}
