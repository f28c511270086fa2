// Calls vodozemac (wasm/src/calls.rs) in an engine. Accounts and sessions are encrypted pickles: a call takes one and
// returns the next, and the engine keeps nothing.

/** Takes a request as JSON, and resolves with the result as JSON. @typedef {(request: string) => Promise<string>} Engine */
/** @typedef {{ kind: number, body: string }} OlmMessage */
/** @typedef {{ id: string, key: string }} PublicKey */
/** @typedef {{ id: string, pickle: string, firstIndex: number }} InboundSession */

/**
 * The arguments and the result of each call.
 * @typedef {{
 *   newAccount: [{}, { pickle: string, identityKey: string, signingKey: string, oneTimeKeysMax: number }],
 *   accountFrom: [{ signing: number[], identity: number[], fallback: number[] },
 *     { pickle: string, identityKey: string, signingKey: string, fallback: PublicKey[] }],
 *   renewKeys: [{ account: string, arePublished: boolean, oneTimeKeys: number, hasNewFallback: boolean },
 *     { pickle: string, oneTime: PublicKey[], fallback: PublicKey[] }],
 *   sign: [{ account: string, messages: string[] }, string[]],
 *   isSigned: [{ message: string, key: string, signature: string }, boolean],
 *   isIdentityKey: [{ key: string }, boolean],
 *   beginOlm: [{ account: string, identityKey: string, oneTimeKey: string }, { id: string, pickle: string }],
 *   inspectOlm: [{ message: OlmMessage }, { sessionId?: string, identityKey?: string, oneTimeKey?: string }],
 *   acceptOlm: [{ account: string, message: OlmMessage, otherKeys: string[] },
 *     { account: string, pickle: string, plaintext: string }],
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

export class Vodozemac {
  #engine;
  #pickleKey;

  /**
   * @param {Engine} engine
   * @param {Uint8Array} pickleKey 32 bytes
   */
  constructor(engine, pickleKey) {
    this.#engine = engine;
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
    const answer = JSON.parse(await this.#engine(JSON.stringify([this.#pickleKey, { [name]: input }])));
    if (answer.error === "wrong_key") throw new Error("the stored keys cannot be decrypted");
    if (answer.error === "no_random") throw new Error("the system has no secure random numbers");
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
}
