// Verifies webhooks, as the Standard Webhooks specification describes.

import { createHmac, timingSafeEqual } from "node:crypto";
import { InvalidWebhookError } from "./errors.js";

/** @import { MessageCheck, RequestHeaders, Webhook } from "./types.js" */

export class WebhookVerifier {
  #keys;
  #toleranceS;

  /**
   * Accepts what was signed with any of `secrets` (`whsec_…`), at most `toleranceS` before or after now.
   * @param {string | readonly string[]} secrets
   * @param {{ toleranceS?: number }} [options]
   */
  constructor(secrets, { toleranceS = 300 } = {}) {
    this.#keys = [secrets].flat().map(keyOf);
    if (!this.#keys.length) throw new RangeError("pass at least one webhook secret");
    this.#toleranceS = toleranceS;
  }

  /**
   * The webhook in a request. Throws `InvalidWebhookError` if there is none.
   * @template [T=Webhook] the webhooks that `webhooks.events` lists
   * @param {string | Uint8Array | ArrayBuffer} body the raw body, not parsed JSON
   * @param {RequestHeaders} headers
   * @returns {T}
   */
  verify(body, headers) {
    const raw = rawBytes(body);
    const [id, seconds, signatures] = ["id", "timestamp", "signature"].map((it) => header(headers, `webhook-${it}`));
    if (!id || !signatures || !/^\d{1,12}$/.test(seconds)) {
      throw new InvalidWebhookError("webhook-id, webhook-timestamp or webhook-signature is missing or malformed");
    }
    if (!(Math.abs(Date.now() / 1000 - Number(seconds)) <= this.#toleranceS)) {
      throw new InvalidWebhookError(`webhook-timestamp is more than ${this.#toleranceS} s from now`);
    }
    const given = signatures.split(" ").map((signature) => Buffer.from(signature));
    const isAuthentic = this.#keys.some((key) => {
      const ours = Buffer.from(
        `v1,${createHmac("sha256", key).update(`${id}.${seconds}.`).update(raw).digest("base64")}`,
      );
      return given.some((theirs) => theirs.length === ours.length && timingSafeEqual(theirs, ours));
    });
    if (!isAuthentic) throw new InvalidWebhookError("no signature matches");
    const { type, team, timestamp, data } = eventIn(raw.toString());
    return /** @type {T} */ ({ id, type, timestampMs: timestamp, data, ...(team && { team }) });
  }

  /**
   * The message in a request to the moderation hook. Throws `InvalidWebhookError` if there is none. Answer with a `Verdict`.
   * With `moderation.hook.names`, call `verify<HookRequest>` instead.
   * @param {string | Uint8Array | ArrayBuffer} body the raw body, not parsed JSON
   * @param {RequestHeaders} headers
   * @returns {MessageCheck}
   */
  verifyCheck(body, headers) {
    const { type, data } = /** @type {{ type: string, data: any }} */ (this.verify(body, headers));
    if (type !== "message.check") throw new InvalidWebhookError("the body is a webhook, not a message to check");
    return data;
  }
}

function keyOf(/** @type {string} */ secret) {
  const encoded = /^(?:whsec_)?([0-9A-Za-z+/]{2,}={0,2})$/.exec(secret?.trim() ?? "")?.[1];
  if (!encoded) throw new RangeError("a webhook secret must be whsec_ followed by base64");
  return Buffer.from(encoded, "base64");
}

function rawBytes(/** @type {unknown} */ body) {
  if (typeof body === "string" || body instanceof Uint8Array) return Buffer.from(body);
  if (body instanceof ArrayBuffer) return Buffer.from(body);
  throw new TypeError("pass the raw body of the request: the signature does not cover parsed JSON");
}

function header(/** @type {RequestHeaders} */ headers, /** @type {string} */ name) {
  const value =
    typeof headers.get === "function"
      ? headers.get(name)
      : Object.entries(headers).find(([key]) => key.toLowerCase() === name)?.[1];
  return [value ?? ""].flat().join(" ");
}

function eventIn(/** @type {string} */ text) {
  try {
    const event = JSON.parse(text);
    if (typeof event.type === "string" && event.data) return event;
  } catch {
    // The same error as for JSON of another shape.
  }
  throw new InvalidWebhookError("the body is not a Tertulia event");
}
