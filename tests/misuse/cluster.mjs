// The cluster under test, by the bare protocol and REST. tests/cluster/tests/safety/misuse.rs starts it.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import http from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const { TERTULIA_URL, TERTULIA_API_KEY, TERTULIA_TOKEN_SECRET, VARIANT } = process.env;
const DEADLINE_MS = 60_000;
const TRANSIENT = ["unavailable", "overloaded"];

export const HAS_TEAMS = VARIANT === "teams";
/** `users_open_direct` is off. */
export const IS_CLOSED = VARIANT === "closed";
export const CLIENT = { platform: "test", version: "1" };
export const CIPHERTEXT = { ciphertext: "AAAA", nonce: "n", tag: "t", key_version: "1", algorithm: "a" };

/**
 * @typedef {object} Answer
 * @property {any} [data] Absent after a refusal.
 * @property {{ code: string, retry_after_ms?: number }} [error]
 * @property {string} text All that was received.
 */

/** Returns the first truthy result of `check`. */
export async function eventually(what, check) {
  for (const giveUpMs = Date.now() + DEADLINE_MS; Date.now() < giveUpMs; await sleep(100)) {
    const result = await check();
    if (result) return result;
  }
  throw new Error(`waited in vain for ${what}`);
}

/** @param {() => Promise<Answer>} request @returns {Promise<Answer>} */
const retrying = (request) =>
  eventually("a final answer", async () => {
    const answer = await request();
    return !TRANSIENT.includes(answer.error?.code) && answer;
  });

/** @param {Answer} answer */
export function accepted(answer) {
  assert(answer.data, `refused: ${answer.text}`);
  return answer.data;
}

/** A token as docs/build/backend.md signs it. */
export function sign(claims, { secret = TERTULIA_TOKEN_SECRET, alg = "HS256" } = {}) {
  const iat = Math.floor(Date.now() / 1000);
  const parts = [{ alg }, { iat, exp: iat + 3600, ...claims }];
  const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  return `${signed}.${alg === "none" ? "" : createHmac("sha256", secret).update(signed).digest("base64url")}`;
}

/** Requests from a loopback address of their own, so that seeds do not share the limit per address. */
export class Network {
  static #count = 0;
  #agent;

  constructor() {
    const localAddress = `127.0.${1 + (Network.#count >> 7)}.${1 + (Network.#count++ & 127)}`;
    this.#agent = new http.Agent({ keepAlive: true, timeout: 2000, localAddress });
  }

  /** @param {string} request Such as "GET /v1/sync". @returns {Promise<Answer>} */
  rest(token, request, body) {
    const [method, path] = request.split(" ");
    const headers = { authorization: `Bearer ${token}`, ...(body && { "content-type": "application/json" }) };
    return retrying(async () => {
      const outgoing = http.request(TERTULIA_URL, { method, path, headers, agent: this.#agent });
      const [response] = await once(outgoing.end(JSON.stringify(body)), "response");
      const received = await text(response);
      return { [response.statusCode < 300 ? "data" : "error"]: JSON.parse(received || "{}"), text: received };
    });
  }

  /** As the app's back end. @param {string} request Such as "GET users/ana". */
  app(request, body) {
    return this.rest(TERTULIA_API_KEY, request.replace(" ", " /v1/app/"), body);
  }

  /** Returns the attachment. */
  async upload(token, filename, content) {
    const file = { filename, content_type: "text/plain", size_bytes: content.length };
    const upload = accepted(await this.rest(token, "POST /v1/attachments", file));
    await put(upload, content);
    const complete = `POST /v1/attachments/${upload.attachment_id}/complete`;
    return accepted(await this.rest(token, complete, { filename, ticket: upload.ticket }));
  }
}

export async function put({ upload_url, headers }, body) {
  assert((await fetch(upload_url, { method: "PUT", headers, body })).ok, "the bucket refused an upload");
}

/** The file behind a link, unless the bucket has none. */
export async function download(url) {
  const response = await fetch(url);
  const content = await response.text();
  assert(response.ok || response.status === 404, `the bucket answered ${response.status}`);
  return response.ok ? content : undefined;
}

export class Session {
  /** Envelopes without an id, until the test takes them. */
  pushes = [];
  #socket = new WebSocket(`${TERTULIA_URL.replace("http", "ws")}/v1/ws`, "tertulia.v1.json");
  #opened = once(this.#socket, "open");
  #closed = once(this.#socket, "close").then(() => ({ error: { code: "closed" } }));
  #waiting = new Map();
  #lastId = 0;

  constructor() {
    this.#socket.onmessage = ({ data }) => {
      for (const envelope of [JSON.parse(data)].flat()) {
        if (envelope.id) this.#waiting.get(envelope.id)(envelope);
        else this.pushes.push(envelope);
      }
    };
  }

  static async signedIn(token) {
    const session = new Session();
    accepted(await session.ask("hello", { token, client: CLIENT }));
    return session;
  }

  /** @returns {Promise<Answer>} */
  ask(type, data) {
    return retrying(async () => {
      await Promise.race([this.#opened, this.#closed]);
      const id = ++this.#lastId;
      const replied = new Promise((resolve) => this.#waiting.set(id, resolve));
      this.#socket.send(JSON.stringify({ id, type, data }));
      const { error, data: reply = {} } = await Promise.race([replied, this.#closed]);
      return error ? { error, text: JSON.stringify(error) } : { data: reply, text: JSON.stringify(reply) };
    });
  }

  close() {
    this.#socket.close();
  }
}
