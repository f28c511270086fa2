// The router's REST API for keys and files (docs/reference/encryption-api.md, docs/build/uploads.md). Responses are bounded, and items
// of the wrong shape are dropped here.

import { CommandError } from "tertulia-client";

import { concat, isId, isText, isUser, parsed } from "../crypto/bytes.js";
import { codeOf, offline, refused, unavailable } from "../errors.js";

/** @typedef {import("../crypto/bytes.js").Bytes} Bytes */
/** @typedef {import("../rules/backup.js").Entry} Entry */

/** The server itself gives up after 15 s. */
const REQUEST_MS = 20_000;
const TRANSFER_MS = 10 * 60_000;
const ANSWER_BYTES_MAX = 4 * 1024 * 1024;
const MESSAGES_PAGE = 50;
const ENTRIES_PAGE = 200;

/**
 * The items of a list that have texts in these fields and pass the check.
 * @param {unknown} list
 * @param {string[]} texts
 * @param {(item: any) => boolean} [isValid]
 * @returns {any[]}
 */
function itemsOf(list, texts, isValid = () => true) {
  if (!Array.isArray(list)) throw unavailable("the server's response is malformed");
  return list.filter((item) => texts.every((name) => isText(item?.[name])) && isValid(item));
}

const namesDevice = (/** @type {any} */ item) => isUser(item.user_id) && isId(item.device_id);

export class Server {
  #base;
  #token;
  #installation;
  #fetch;

  /**
   * @param {{ url: string, token: () => string | null, installation?: () => string }} client `token` is `null`
   *   while there is no connection
   * @param {typeof globalThis.fetch} fetch
   */
  constructor({ url, token, installation }, fetch) {
    this.#base = `${url.replace(/^ws/i, "http").replace(/(\/v1\/ws)?\/*$/, "")}/v1/`;
    this.#token = token;
    this.#installation = installation;
    this.#fetch = fetch;
  }

  /**
   * Resolves with the number of unclaimed one-time keys.
   * @param {string} device
   * @param {object} upload
   * @returns {Promise<number>}
   */
  async publish(device, upload) {
    const { one_time_keys: left } = await this.#ask("PUT", `keys/devices/${device}`, upload);
    if (!Number.isInteger(left) || left < 0) throw unavailable("the server's response is malformed");
    return left;
  }

  /** @returns {Promise<{ device_id: string, sign_in?: import("../devices.js").DeviceSignIn }[]>} */
  async ownDevices() {
    return (await this.#ask("GET", "keys/devices")).devices;
  }

  async remove(/** @type {string} */ device) {
    await this.#ask("DELETE", `keys/devices/${encodeURIComponent(device)}`);
  }

  /** @returns {Promise<import("../rules/devices.js").DeviceKeys[]>} */
  async devices(/** @type {string[]} */ users) {
    const { devices } = await this.#ask("POST", "keys/query", { user_ids: users, recovery: true });
    return itemsOf(devices, ["identity_key", "signing_key", "signature"], namesDevice);
  }

  /** @returns {Promise<import("../rules/devices.js").DeviceIds[]>} */
  async deviceIds(/** @type {string[]} */ users) {
    const listed = (await this.#ask("POST", "keys/device-ids", { user_ids: users })).users;
    return itemsOf(listed, [], (it) => isUser(it?.user_id) && Array.isArray(it.device_ids));
  }

  /**
   * `unavailable` has the ids of the devices whose keys must be claimed again.
   * @returns {Promise<{ keys: import("../rules/olm.js").ClaimedKey[], unavailable: string[] }>}
   */
  async claim(/** @type {import("../rules/records.js").Address[]} */ addresses) {
    const devices = addresses.map(({ user, device }) => ({ user_id: user, device_id: device }));
    const { keys, unavailable = [] } = await this.#ask("POST", "keys/claim", { devices });
    return {
      keys: itemsOf(keys, ["key_id", "key", "signature"], namesDevice),
      unavailable: itemsOf(unavailable, ["device_id"]).map((it) => it.device_id),
    };
  }

  /** @returns {Promise<{ id: string, status: string }[]>} */
  async send(/** @type {object[]} */ messages) {
    return itemsOf((await this.#ask("POST", "keys/messages", { messages })).results, ["id", "status"]);
  }

  /**
   * `upTo` is the position to acknowledge, or 0 for an empty page.
   * @param {string} device
   * @returns {Promise<{ messages: import("../rules/receive.js").WaitingMessage[], upTo: number, hasMore: boolean }>}
   */
  async messages(device, after = 0) {
    const page = await this.#ask("GET", `keys/messages/${device}?after=${after}&limit=${MESSAGES_PAGE}`);
    const all = itemsOf(page.messages, [], (it) => Number.isSafeInteger(it?.position)).slice(0, MESSAGES_PAGE);
    const messages = itemsOf(all, ["body"], (it) => isId(it.id) && isUser(it.sender_id) && isId(it.sender_device_id));
    return { messages, upTo: Math.max(0, ...all.map((it) => it.position)), hasMore: page.has_more === true };
  }

  /**
   * @param {string} device
   * @param {number} upTo
   */
  async acknowledge(device, upTo) {
    await this.#ask("DELETE", `keys/messages/${device}?up_to=${upTo}`);
  }

  /** The backup's header, or `null` if there is none. */
  async backup() {
    try {
      return String((await this.#ask("GET", "keys/backup")).body);
    } catch (error) {
      if (codeOf(error) === "not_found") return null;
      throw error;
    }
  }

  /**
   * Rejects with `conflict` if the backup has another header than `replaced`.
   * @param {string} body
   * @param {string | null} replaced
   */
  async beginBackup(body, replaced) {
    await this.#ask("PUT", "keys/backup", { body, if_header: replaced ?? "", keeps_queue: true });
  }

  /**
   * Rejects with `conflict` if the backup has another header.
   * @param {Entry[]} entries
   * @param {string} header
   */
  async backUp(entries, header) {
    await this.#ask("POST", "keys/backup/entries", { entries, if_header: header });
  }

  /** @returns {Promise<{ entries: Entry[], hasMore: boolean }>} */
  async entries(/** @type {string | undefined} */ after, limit = ENTRIES_PAGE) {
    const from = after === undefined ? "" : `&after=${encodeURIComponent(after)}`;
    const page = await this.#ask("GET", `keys/backup/entries?limit=${limit}${from}`);
    return { entries: itemsOf(page.entries, ["id", "body"]), hasMore: page.has_more === true };
  }

  /**
   * Announces, uploads and completes a file. The user's token goes only to the router.
   * @param {string} filename
   * @param {string} type
   * @param {Bytes} bytes
   * @returns {Promise<import("tertulia-client").Attachment>}
   */
  async upload(filename, type, bytes) {
    const announced = await this.#ask("POST", "attachments", {
      filename,
      content_type: type,
      size_bytes: bytes.length,
    });
    await this.#transfer(announced.upload_url, { method: "PUT", headers: announced.headers, body: bytes }, 0);
    const path = `attachments/${encodeURIComponent(announced.attachment_id)}/complete`;
    return this.#ask("POST", path, { filename, ticket: announced.ticket });
  }

  /**
   * Downloads the start of a message's attachment, or all of it if it is shorter.
   * @param {import("tertulia-client").Event} message
   * @param {number} index
   * @param {number} sizeBytes
   */
  async download({ conversation_id, seq }, index, sizeBytes) {
    const [conversation, place] = [conversation_id, seq].map(encodeURIComponent);
    const { url } = await this.#ask("GET", `conversations/${conversation}/messages/${place}/attachments/${index}`);
    return this.#transfer(url, { method: "GET" }, sizeBytes);
  }

  /**
   * @param {string} url
   * @param {RequestInit} init
   * @param {number} maxBytes
   */
  async #transfer(url, init, maxBytes) {
    const { status, ok, bytes } = await this.#exchange(
      url,
      { ...init, signal: AbortSignal.timeout(TRANSFER_MS) },
      maxBytes,
    );
    if (ok) return bytes;
    throw status === 404
      ? refused("not_found", "the bucket has no such file")
      : unavailable(`the bucket returned HTTP ${status}`);
  }

  /**
   * @param {string} method
   * @param {string} path
   * @param {object} [body]
   */
  async #ask(method, path, body) {
    const token = this.#token();
    if (token === null) throw offline();
    const headers = {
      authorization: `Bearer ${token}`,
      ...(this.#installation && { "tertulia-installation": this.#installation() }),
      ...(body && { "content-type": "application/json" }),
    };
    const init = { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(REQUEST_MS) };
    const { status, ok, bytes } = await this.#exchange(this.#base + path, init, ANSWER_BYTES_MAX);
    const answer = parsed(new TextDecoder().decode(bytes)) ?? {};
    if (ok) return answer;
    const { code, detail, retryable, retry_after_ms } = answer;
    if (typeof code !== "string") throw unavailable(`the server returned HTTP ${status}`);
    // The next connection has another token.
    const isPassing = retryable === true || status === 401;
    throw new CommandError({ code, message: String(detail ?? status), retryable: isPassing, retry_after_ms });
  }

  /**
   * Reads no more of the response than `maxBytes`.
   * @param {string} url
   * @param {RequestInit} init
   * @param {number} maxBytes
   */
  async #exchange(url, init, maxBytes) {
    const fetch = this.#fetch;
    try {
      const response = await fetch(url, { ...init, credentials: "omit", redirect: "error", cache: "no-store" });
      const { status, ok, body } = response;
      // React Native's own `fetch` has no streams.
      if (body === undefined)
        return { status, ok, bytes: new Uint8Array(await response.arrayBuffer()).subarray(0, maxBytes) };
      const [reader, chunks] = [body?.getReader(), /** @type {Uint8Array[]} */ ([])];
      for (let length = 0; reader && length <= maxBytes;) {
        const { value } = await reader.read();
        if (!value) break;
        chunks.push(value);
        length += value.length;
      }
      await reader?.cancel();
      return { status, ok, bytes: concat(chunks).subarray(0, maxBytes) };
    } catch (cause) {
      throw Object.assign(unavailable("the server is not responding"), { cause });
    }
  }
}
