// Calls vodozemac, which is compiled to WebAssembly (wasm/src/calls.rs). Accounts and sessions are encrypted pickles:
// a call takes one and returns the next, and the module keeps nothing.

import { utf8 } from "./bytes.js";

/** @typedef {{ kind: number, body: string }} OlmMessage */
/** @typedef {{ id: string, key: string }} PublicKey */
/** @typedef {{ id: string, pickle: string, firstIndex: number }} InboundSession */

/**
 * The arguments and the result of each call.
 * @typedef {{
 *   newAccount: [{}, { pickle: string, identityKey: string, signingKey: string, oneTimeKeysMax: number }],
 *   renewKeys: [{ account: string, arePublished: boolean, oneTimeKeys: number, hasNewFallback: boolean },
 *     { pickle: string, oneTime: PublicKey[], fallback: PublicKey[] }],
 *   sign: [{ account: string, messages: string[] }, string[]],
 *   isSigned: [{ message: string, key: string, signature: string }, boolean],
 *   isIdentityKey: [{ key: string }, boolean],
 *   beginOlm: [{ account: string, identityKey: string, oneTimeKey: string }, { id: string, pickle: string }],
 *   inspectOlm: [{ message: OlmMessage }, { sessionId?: string, identityKey?: string }],
 *   acceptOlm: [{ account: string, message: OlmMessage }, { account: string, pickle: string, plaintext: string }],
 *   encryptOlm: [{ pickle: string, plaintext: string }, OlmMessage & { pickle: string }],
 *   decryptOlm: [{ pickle: string, message: OlmMessage }, { pickle: string, plaintext: string }],
 *   newMegolm: [{}, { pickle: string, inbound: InboundSession }],
 *   encryptMegolm: [{ pickle: string, plaintext: string }, { pickle: string, ciphertext: string }],
 *   inspectMegolm: [{ ciphertext: string }, { index: number }],
 *   decryptMegolm: [{ pickle: string, ciphertext: string }, { plaintext?: string }],
 *   importMegolm: [{ sessionKey: string }, InboundSession],
 *   exportMegolm: [{ pickle: string, index: number }, string],
 *   mergeMegolm: [{ pickle: string, other: string }, InboundSession],
 * }} Calls
 */

/** @typedef {{ memory: WebAssembly.Memory, buffer(length: number): number, call(): number, result(): number }} Exports */

/** @typedef {string | URL | BufferSource | WebAssembly.Module} WasmSource */

/** @param {WasmSource} [source] the package's own file if left out */
export async function compile(source = new URL("../../dist/vodozemac.wasm", import.meta.url)) {
  if (source instanceof WebAssembly.Module) return source;
  if (typeof source !== "string" && !(source instanceof URL)) return WebAssembly.compile(source);
  const response = await fetch(source);
  if (!response.ok) throw new Error(`${source} cannot be loaded: ${response.status}`);
  return WebAssembly.compile(await response.arrayBuffer());
}

export class Vodozemac {
  #module;
  #pickleKey;
  /** @type {Exports | null} */
  #exports = null;

  /**
   * @param {WebAssembly.Module} module
   * @param {Uint8Array} pickleKey 32 bytes
   */
  constructor(module, pickleKey) {
    this.#module = module;
    this.#pickleKey = [...pickleKey];
  }

  /**
   * For input from the server or another device: resolves with `null` if it is not valid.
   * @template {keyof Calls} Name
   * @param {Name} name
   * @param {Calls[Name][0]} input
   * @returns {Promise<Calls[Name][1] | null>}
   */
  async attempt(name, input) {
    const { memory, buffer, call, result } = (this.#exports ??= await this.#instantiate());
    const request = utf8(JSON.stringify([this.#pickleKey, { [name]: input }]));
    let answer;
    try {
      const start = buffer(request.length);
      new Uint8Array(memory.buffer, start, request.length).set(request);
      const length = call();
      answer = JSON.parse(new TextDecoder().decode(new Uint8Array(memory.buffer, result(), length)));
      buffer(0);
    } catch (error) {
      // A panic leaves the instance unusable. One malformed message must not stop all later ones.
      this.#exports = null;
      if (error instanceof WebAssembly.RuntimeError) return null;
      throw error;
    }
    if (answer.error === "wrong_key") throw new Error("the stored keys cannot be decrypted");
    return answer.ok ?? null;
  }

  /**
   * For this device's own input.
   * @template {keyof Calls} Name
   * @param {Name} name
   * @param {Calls[Name][0]} input
   * @returns {Promise<Calls[Name][1]>}
   */
  async call(name, input) {
    const result = await this.attempt(name, input);
    if (result === null) throw new Error(`vodozemac refused ${name}`);
    return result;
  }

  async #instantiate() {
    const fill_random = (/** @type {number} */ start, /** @type {number} */ length) => {
      crypto.getRandomValues(new Uint8Array(exports.memory.buffer, start, length));
    };
    const instance = await WebAssembly.instantiate(this.#module, { host: { fill_random } });
    const exports = /** @type {Exports} */ (instance.exports);
    return exports;
  }
}
