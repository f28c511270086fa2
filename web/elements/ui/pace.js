// Limits drawing to a fifth of the time, so that a long conversation does not hold up the network or the keyboard.

/** The pause after drawing, as a multiple of the time that it took. */
const REST = 4;

/**
 * `ask()` draws at once, or after the pause; several requests during a pause draw once. `stop()` drops a request.
 * @param {() => void} draw
 */
export function paced(draw, { now = () => performance.now(), later = setTimeout, forget = clearTimeout } = {}) {
  let restsUntil = 0;
  /** @type {number | undefined} */
  let waiting;

  const run = () => {
    waiting = undefined;
    const start = now();
    draw();
    const end = now();
    restsUntil = end + REST * (end - start);
  };

  return {
    ask() {
      if (waiting !== undefined) return;
      const rest = restsUntil - now();
      if (rest > 0) waiting = later(run, rest);
      else run();
    },
    stop() {
      forget(waiting);
      waiting = undefined;
    },
  };
}
