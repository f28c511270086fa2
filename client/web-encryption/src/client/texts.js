// Keeps decrypted messages in the client's SQLite, so that each is decrypted once and can be searched. A failure of that
// storage costs only time: the message is decrypted again.

import { parsed } from "../crypto/bytes.js";
import { claimsOf } from "../rules/decrypt.js";

/** @typedef {import("tertulia-client").Event} Event */
/** @typedef {import("./readings.js").Result} Result */

/** The end of a ciphertext is its signature. */
const SIGNATURE_LENGTH = 86;
const PAGE = 64;

/** The key of a stored text. It matches only an event with the same claimed identity and signature. */
const keyOf = (/** @type {Event} */ event) =>
  claimsOf({ ...event, ciphertext: String(event.ciphertext).slice(-SIGNATURE_LENGTH) });

export class Texts {
  #table;
  #failed;

  /**
   * @param {NonNullable<import("tertulia-client").EncryptionHost["texts"]>} table
   * @param {(error: unknown) => void} failed
   */
  constructor(table, failed) {
    this.#table = table;
    this.#failed = failed;
  }

  /** @returns {Promise<(Result | undefined)[]>} an item for each event */
  async find(/** @type {Event[]} */ events) {
    const bodies = (await this.#table.find(events.map(({ id }) => id)).catch(this.#failed)) ?? [];
    const found = new Map(bodies.map((body) => parsed(body) ?? []));
    return events.map((event) => /** @type {Result | undefined} */ (found.get(keyOf(event))));
  }

  /** @param {{ event: Event, result: Result }[]} readings */
  async add(readings) {
    const entries = readings.flatMap(({ event, result }) => {
      if (result.state !== "decrypted" || event.kind !== "message") return [];
      const { content, files } = result.disclosure;
      const { title, description } = result.details?.link ?? {};
      const text = [content, ...files.map(({ name }) => name), title, description].filter(Boolean).join(" ");
      return { event, text, body: JSON.stringify([keyOf(event), result]) };
    });
    if (entries.length > 0) await this.#table.add(entries).catch(this.#failed);
  }

  /**
   * Decrypts and adds the stored messages that were never shown, if this device has their keys.
   * @param {(event: Event) => Promise<Result>} decrypt
   */
  async fill(decrypt) {
    /** @type {number | undefined} */
    let before;
    do {
      const { events, next } = await this.#table.lacking(PAGE, before);
      const encrypted = events.filter((event) => event.ciphertext !== undefined);
      await this.add(await Promise.all(encrypted.map(async (event) => ({ event, result: await decrypt(event) }))));
      before = next;
    } while (before !== undefined);
  }

  clear() {
    return this.#table.clear().catch(this.#failed);
  }
}
