// Timers by name: one of each at a time.

export class Timers {
  /** @type {Map<string, ReturnType<typeof setTimeout>>} */
  #timers = new Map();

  has(/** @type {string} */ name) {
    return this.#timers.has(name);
  }

  /**
   * In place of the one of this name.
   * @param {string} name
   * @param {number} delayMs
   * @param {() => void} action
   */
  set(name, delayMs, action) {
    this.clear(name);
    const run = () => {
      this.#timers.delete(name);
      action();
    };
    this.#timers.set(name, setTimeout(run, delayMs));
  }

  clear(/** @type {string} */ name) {
    clearTimeout(this.#timers.get(name));
    this.#timers.delete(name);
  }

  clearAll() {
    this.clearAllBut("");
  }

  clearAllBut(/** @type {string} */ kept) {
    for (const name of [...this.#timers.keys()]) if (name !== kept) this.clear(name);
  }
}

const DEADLINE_STEPS = 10;
/** A longer delay overflows, and fires at once. */
const DELAY_MAX_MS = 2 ** 31 - 1;

/**
 * A timeout that counts only the time in which the process runs. It waits in steps, so a suspension of any length uses
 * up one step. Returns the function that cancels it.
 * @param {number} timeoutMs
 * @param {() => void} action
 */
export function deadline(timeoutMs, action) {
  let steps = DEADLINE_STEPS;
  const wait = () => setTimeout(step, Math.min(timeoutMs / DEADLINE_STEPS, DELAY_MAX_MS));
  /** @returns {unknown} */
  const step = () => (--steps > 0 ? (timer = wait()) : action());
  let timer = wait();
  return () => clearTimeout(timer);
}
