// The engine over the WebAssembly module (wasm/src/wasm.rs), or over its translation to JavaScript.

import { utf8 } from "./bytes.js";
import { primitives } from "./primitives.js";

/** @typedef {{ memory: { buffer: ArrayBuffer }, buffer(length: number): number, call(): number, result(): number }} Exports */
/** @typedef {{ host: { fill_random(start: number, length: number): void } }} Imports */

/**
 * @param {(imports: Imports) => Promise<Exports> | Exports} instantiate
 * @param {(error: unknown) => boolean} isTrap
 * @returns {import("./vodozemac.js").Engine}
 */
export function moduleEngine(instantiate, isTrap) {
  /** @type {Exports | null} */
  let current = null;

  async function start() {
    const fill_random = (/** @type {number} */ at, /** @type {number} */ length) => {
      const bytes = new Uint8Array(length);
      primitives.fillRandom(bytes);
      new Uint8Array(exports.memory.buffer).set(bytes, at);
      bytes.fill(0);
    };
    const exports = await instantiate({ host: { fill_random } });
    return exports;
  }

  return async (text) => {
    const { memory, buffer, call, result } = (current ??= await start());
    const request = utf8(text);
    try {
      const at = buffer(request.length);
      new Uint8Array(memory.buffer, at, request.length).set(request);
      const length = call();
      const answer = new TextDecoder().decode(new Uint8Array(memory.buffer, result(), length));
      buffer(0);
      return answer;
    } catch (error) {
      // A panic leaves the instance unusable. One malformed message must not stop all later ones.
      current = null;
      if (isTrap(error)) return '{"ok":null}';
      throw error;
    }
  };
}
