// One session with a router: opens the WebSocket (or polls, if that fails), says hello, matches replies to commands,
// notices a dead link and comes back by itself. Knows nothing of conversations.

import { CommandError, failure, lost } from "../errors.js";
import { globalFetch, isReactNative, monotonicMs, utf8Bytes } from "../environment.js";
import { fullJitterMs, report } from "./patience.js";
import { PollingSocket } from "./polling.js";
import { keepRenewed } from "./renewal.js";
import { Timers } from "./timers.js";

/** @typedef {import("../protocol.js").Welcome} Welcome */
/** @typedef {import("../protocol.js").Refusal} Refusal */

/**
 * @typedef {object} ConnectionParts
 * @property {string} url of the endpoint
 * @property {import("../environment.js").WebSocketClass} WebSocket
 * @property {import("../environment.js").Fetch | null} [fetch]
 * @property {(refused: string | null) => Promise<string | null>} token
 *   asked for one, with the code with which the last one was refused; `null` where there is none any more
 * @property {(token: string) => object} hello the data of the hello
 * @property {{ id: string, end(): void }} [installation]
 * @property {(welcome: Welcome) => string | null} welcome returns why it is not for us, where it is not
 * @property {(type: string, data: any) => void} push
 * @property {(state: ConnectionState) => void} state
 * @property {(code: string, ban?: Refusal["moderation"]) => void} stopped trying again is of no use before somebody asks for it
 */

/** @typedef {"offline" | "connecting" | "online"} ConnectionState */
/** @typedef {{ type: string, data: unknown, resolve: (data: any) => void, reject: (error: CommandError) => void }} Request */
/** @typedef {{ id?: number, type?: string, data?: any, error?: Refusal }} Envelope */

const SUBPROTOCOL = "tertulia.v1.json";
/** The lowest level of a cluster that this client works with, and the first release that has it. */
const OLDEST = { level: 19, release: "0.6.0" };
/** To get a token may take asking a person's device. */
const TOKEN_TIMEOUT_MS = 30_000;
const OPEN_TIMEOUT_MS = 8_000;
/** Longer than the router holds a command while a shard changes hands (5 s by default). */
const REPLY_TIMEOUT_MS = 12_000;
/** While other frames arrive, a reply may only be queued behind them. It gets so many further timeouts. */
const REPLY_EXTENSIONS_MAX = 4;
const PROBE_TIMEOUT_MS = 3_000;
const PING_INTERVAL_MS = 25_000;
/** A `goaway` that does not say how long. */
const GOAWAY_MS = 5_000;
const COMMANDS_WAITING_MAX = 1_000;
const FRAME_BYTES_MAX = 65_536;
const FRAME_ENVELOPES_MAX = 64;
/** So many fresh tokens in a row may be refused: one may have been given from somebody's cache. */
const TOKENS_REFUSED_MAX = 3;
const SOCKET_CLOSING = 2;
const CLOSE_NORMAL = 1000;
const CLOSE_UNAUTHORIZED = 4401;
const CLOSE_OUTDATED = 4426;
const TOKEN_REFUSALS = ["unauthorized", "token_expired"];
/** After these a client does not come back by itself: the user is disabled; the app is too old. */
const FINAL_REFUSALS = ["forbidden", "client_outdated"];

export class Connection {
  #parts;
  /** @type {import("../environment.js").WebSocketLike | null} */
  #socket = null;
  /** @type {ConnectionState} */
  #state = "offline";
  #attempt = 0;
  #nextId = 1;
  /** @type {Map<number, Request & { timer: ReturnType<typeof setTimeout> }>} */
  #waiting = new Map();
  /** @type {Request[]} */
  #queue = [];
  /** @type {string[] | null} the commands that follow a welcome at once, which share a frame */
  #opening = null;
  #inFlightMax = 1;
  #frameBytesMax = FRAME_BYTES_MAX;
  #timers = new Timers();
  #stopped = true;
  #goAway = false;
  #probing = false;
  #pingIntervalMs = PING_INTERVAL_MS;
  #retryAtMs = 0;
  /** @type {string | null} */
  #token = null;
  /** @type {string | null} the code with which the last token was refused */
  #refused = null;
  #tokensRefused = 0;
  /** @type {string | null} why the server is about to close */
  #lastError = null;
  /** @type {Refusal["moderation"]} */
  #ban;
  /** Counts attempts, so that what belongs to an earlier one is known. */
  #generation = 0;
  #framesReceived = 0;
  /** @type {CommandError | null} set from a `welcome` of a server that is too old, until one of a server that is not */
  error = null;

  /** @param {ConnectionParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  get state() {
    return this.#state;
  }

  get isOnline() {
    return this.#state === "online";
  }

  get token() {
    return this.#token;
  }

  get isStopped() {
    return this.#stopped;
  }

  /** How long until the next attempt, in milliseconds; `null` where none is waited for. */
  get retryInMs() {
    return this.#timers.has("reconnect") ? Math.max(0, this.#retryAtMs - monotonicMs()) : null;
  }

  start() {
    if (!this.#stopped) return;
    this.#stopped = false;
    this.#attempt = this.#tokensRefused = 0;
    this.#open();
  }

  stop() {
    this.#stopped = true;
    this.#drop();
    this.#timers.clearAll();
    this.#setState("offline");
  }

  /** Now instead of after the wait. */
  reconnectNow() {
    if (this.#stopped || this.#state !== "offline") return;
    this.#attempt = 0;
    this.#open();
  }

  /** Replaces the connection in a moment. Returns whether there is one. */
  replace() {
    if (this.isOnline) this.#timers.set("replace", 0, () => this.#lost());
    return this.isOnline;
  }

  /** Asks whether the link still lives; a dead one is dropped within seconds. */
  probe() {
    if (this.#state !== "online" || this.#probing) return;
    this.#probing = true;
    this.#timers.set("probe", PROBE_TIMEOUT_MS, () => this.#lost());
    this.request("ping")
      .catch(() => {})
      .finally(() => {
        this.#probing = false;
        this.#timers.clear("probe");
      });
  }

  /**
   * Resolves with the reply's data; rejects with a `CommandError`. Commands go out in the order of the calls.
   * @param {string} type
   * @param {object} [data]
   * @param {(reply: any) => void} [heard] is given the reply before any push that follows it; the promise may be later
   * @returns {Promise<any>}
   */
  request(type, data, heard) {
    if (this.#state !== "online") return Promise.reject(lost());
    if (this.#queue.length >= COMMANDS_WAITING_MAX) {
      return Promise.reject(failure("overloaded", "too many commands at once", true));
    }
    return new Promise((resolve, reject) => {
      const answered = (/** @type {unknown} */ reply) => {
        heard?.(reply);
        resolve(reply);
      };
      this.#queue.push({ type, data, resolve: answered, reject });
      this.#pump();
    });
  }

  /** Sends a command that may be lost. */
  sendWithoutReply(/** @type {string} */ type, /** @type {object} */ data) {
    if (this.isOnline) this.#send(JSON.stringify({ type, data, no_reply: true }));
  }

  #pump() {
    while (this.#waiting.size < this.#inFlightMax) {
      const request = this.#queue.shift();
      if (!request) return;
      this.#write(request);
    }
  }

  #write(/** @type {Request} */ request) {
    const { type, data } = request;
    const id = this.#nextId++;
    const frame = JSON.stringify(data === undefined ? { id, type } : { id, type, data });
    // The server would close the session, each time that it is tried again.
    if (frame.length * 3 > this.#frameBytesMax && utf8Bytes(frame) > this.#frameBytesMax) {
      const message = `the command has more than ${this.#frameBytesMax} bytes`;
      return request.reject(failure("too_large", message));
    }
    this.#awaitReply(id, request, REPLY_EXTENSIONS_MAX);
    this.#send(frame);
  }

  #awaitReply(/** @type {number} */ id, /** @type {Request} */ request, /** @type {number} */ extensions) {
    const framesBefore = this.#framesReceived;
    const timedOut = () => {
      if (extensions > 0 && this.#framesReceived > framesBefore) this.#awaitReply(id, request, extensions - 1);
      else this.#lost();
    };
    this.#waiting.set(id, { ...request, timer: setTimeout(timedOut, REPLY_TIMEOUT_MS) });
  }

  /** Sends the commands of the opening in one frame, if they fit. */
  #endOpening() {
    const commands = this.#opening ?? [];
    this.#opening = null;
    const together = `[${commands.join()}]`;
    const fits = commands.length > 1 && commands.length <= FRAME_ENVELOPES_MAX && utf8Bytes(together) <= this.#frameBytesMax;
    for (const frame of fits ? [together] : commands) this.#send(frame);
  }

  #send(/** @type {string} */ frame) {
    if (this.#opening) return void this.#opening.push(frame);
    // A browser would log an error. `onclose` follows, and fails the command.
    if ((this.#socket?.readyState ?? 0) >= SOCKET_CLOSING) return;
    try {
      this.#socket?.send(frame);
    } catch {
      // It is closing: what closes it says so.
    }
  }

  async #open() {
    this.#drop();
    this.#timers.clearAll();
    this.#goAway = false;
    this.#lastError = null;
    this.#ban = undefined;
    this.#setState("connecting");
    this.#timers.set("open", TOKEN_TIMEOUT_MS, () => this.#lost());
    const generation = ++this.#generation;
    const token = await this.#askToken();
    if (this.#stopped || generation !== this.#generation) return;
    if (token === undefined) return this.#lost();
    if (token === null) {
      // The app has taken the refusal for a sign-out.
      if (this.#refused === "unauthorized") this.#parts.installation?.end();
      return this.#stopFor("signed_out");
    }
    this.#token = token;
    this.#connect(token);
  }

  /** `undefined` where it could not be had now. */
  async #askToken() {
    if (this.#token !== null) return this.#token;
    try {
      return await this.#parts.token(this.#refused);
    } catch (error) {
      report("token", error);
      return undefined;
    }
  }

  #connect(/** @type {string} */ token) {
    const { url, WebSocket } = this.#parts;
    const poll = () => this.#poll(token);
    let socket;
    try {
      // React Native always sends an `Origin`. With this header, which no web page can set, routers ignore it.
      const native = /** @type {[]} */ (isReactNative() ? [{ headers: { "Tertulia-Native": "1" } }] : []);
      socket = new WebSocket(url, [SUBPROTOCOL], ...native);
    } catch (error) {
      report("connect", error);
      return poll();
    }
    this.#use(socket, token, poll);
    this.#readRetryAfter(socket, poll);
  }

  /** For this attempt only: the next one begins with a WebSocket again. */
  #poll(/** @type {string} */ token) {
    const { url, fetch = globalFetch() } = this.#parts;
    if (!fetch) return this.#lost();
    this.#drop();
    this.#state = "connecting";
    this.#use(new PollingSocket(url, fetch), token, null);
  }

  /**
   * @param {import("../environment.js").WebSocketLike} socket
   * @param {string} token
   * @param {(() => void) | null} instead what to do if it never opens
   */
  #use(socket, token, instead) {
    /** @param {{ code?: number, retryAfterMs?: number }} [event] */
    const ended = (event) => (instead ? instead() : this.#lost(event?.code, event?.retryAfterMs));
    this.#socket = socket;
    this.#timers.set("open", OPEN_TIMEOUT_MS, () => ended());
    socket.onopen = () => {
      instead = null;
      this.#hello(token);
    };
    socket.onmessage = (/** @type {{ data: unknown }} */ { data }) => this.#frame(data);
    socket.onclose = ended;
    // What it says, `onclose` says too; without a listener it would end a process.
    socket.onerror = () => {};
  }

  /** The standard WebSocket hides the answer to a refused handshake; the package `ws` shows it. */
  #readRetryAfter(/** @type {any} */ socket, /** @type {() => void} */ poll) {
    if (typeof socket.on !== "function") return;
    socket.on("unexpected-response", (/** @type {unknown} */ _, /** @type {any} */ response) => {
      const seconds = Number(response?.headers?.["retry-after"]);
      if (socket !== this.#socket) return;
      if (seconds > 0) this.#lost(undefined, seconds * 1000);
      else poll();
    });
  }

  #hello(/** @type {string} */ token, hasInstallation = true) {
    const installation = hasInstallation ? this.#parts.installation?.id : undefined;
    const data = { ...this.#parts.hello(token), installation };
    /** @type {Promise<Welcome>} */
    const welcome = new Promise((resolve, reject) => this.#write({ type: "hello", data, resolve, reject }));
    const generation = this.#generation;
    welcome.then(
      (welcome) => this.#welcomed(welcome),
      (/** @type {CommandError} */ error) => {
        if (generation !== this.#generation || this.#stopped || error.code === "lost") return;
        // A server of 0.6.0 does not know the field.
        if (installation && error.code === "bad_request") return this.#hello(token, false);
        if (!this.#isRefused(error.code)) this.#lost(undefined, error.retryAfterMs);
      },
    );
  }

  #welcomed(/** @type {Welcome} */ welcome) {
    if ((welcome.level ?? 0) < OLDEST.level) return this.#awaitUpgrade();
    this.error = null;
    this.#timers.clear("open");
    this.#attempt = this.#tokensRefused = 0;
    this.#refused = null;
    this.#inFlightMax = Math.max(1, Math.floor(welcome.limits.commands_in_flight / 2));
    this.#frameBytesMax = welcome.limits.frame_bytes;
    this.#pingIntervalMs = welcome.ping_interval_ms;
    this.#state = "online";
    this.#opening = [];
    try {
      const unwanted = this.#parts.welcome(welcome);
      if (unwanted) return this.#stopFor(unwanted);
      this.#armPing();
      this.#armRenewal(welcome.token_expires_in_ms ?? 0);
      this.#parts.state(this.#state);
    } finally {
      // Names and presence are asked for in microtasks, which are queued by now.
      queueMicrotask(() => this.#endOpening());
    }
  }

  /** Sends nothing to this server, and keeps reconnecting, so that the client goes on once the server is upgraded. */
  #awaitUpgrade() {
    if (!this.error) {
      const message = `the server is too old: it must be upgraded to ${OLDEST.release} or later, and run at level ${OLDEST.level} or above`;
      this.error = failure("server_outdated", message, true);
      report("connect", this.error);
    }
    this.#lost();
  }

  #armRenewal(/** @type {number} */ expiresInMs) {
    const socket = this.#socket;
    const renew = async (/** @type {string} */ token) => {
      if (token === this.#token) return undefined;
      return (await this.request("session:renew", { token }, () => (this.#token = token))).token_expires_in_ms;
    };
    const isOpen = () => socket !== null && socket === this.#socket;
    const newToken = () => this.#parts.token("token_expired");
    keepRenewed({ timers: this.#timers, isOpen, newToken, renew }, expiresInMs);
  }

  /** WebSocket pings are hidden from scripts: silence for an interval and a half is suspicious. */
  #armPing() {
    this.#timers.set("ping", this.#pingIntervalMs * 1.5, () => {
      this.probe();
      this.#armPing();
    });
  }

  #frame(/** @type {unknown} */ text) {
    let frame;
    try {
      frame = JSON.parse(String(text));
    } catch {
      return this.#lost();
    }
    this.#framesReceived++;
    this.#timers.clear("probe");
    if (this.#state === "online") this.#armPing();
    for (const envelope of Array.isArray(frame) ? frame : [frame]) this.#envelope(envelope ?? {});
    this.#pump();
  }

  #envelope(/** @type {Envelope} */ { id, type, data, error }) {
    if (type === "goaway") return this.#leave(data?.retry_after_ms ?? GOAWAY_MS);
    if (error?.moderation?.kind === "banned") this.#ban = error.moderation;
    if (error?.installation_ended) {
      this.#parts.installation?.end();
      return this.#stopFor("unauthorized");
    }
    if (id === undefined || id === null) return this.#told(type, data, error);
    const command = this.#waiting.get(id);
    if (!command) return;
    this.#waiting.delete(id);
    clearTimeout(command.timer);
    if (type === "error") command.reject(new CommandError(error ?? UNREADABLE));
    else command.resolve(data ?? {});
  }

  /**
   * @param {string | undefined} type
   * @param {unknown} data
   * @param {Refusal | undefined} error
   */
  #told(type, data, error) {
    if (type === undefined) return;
    if (type !== "error") return this.#parts.push(type, data ?? {});
    this.#lastError = error?.code ?? null;
    if (!TOKEN_REFUSALS.includes(this.#lastError ?? "")) console.warn("server error:", error?.code, error?.message);
  }

  /** The router is about to stop: stay until a random moment, so that not everybody moves at once. */
  #leave(/** @type {number} */ withinMs) {
    this.#goAway = true;
    this.#wait(Math.random() * withinMs);
  }

  /**
   * @param {number} [closeCode]
   * @param {number} [atLeastMs]
   */
  #lost(closeCode, atLeastMs = 0) {
    if (this.#stopped) return;
    const said = this.#lastError ?? "";
    if (closeCode === CLOSE_OUTDATED) return this.#stopFor("client_outdated");
    if (closeCode === CLOSE_UNAUTHORIZED) {
      return void this.#isRefused([...TOKEN_REFUSALS, ...FINAL_REFUSALS].includes(said) ? said : "unauthorized");
    }
    // After a `goaway` its wait goes on.
    if (this.#goAway && this.#timers.has("reconnect")) {
      this.#drop();
      this.#timers.clearAllBut("reconnect");
    } else {
      // With jitter on top, where the server says how long: it says so to many.
      this.#reconnectAfter(atLeastMs + fullJitterMs(this.#attempt++));
    }
    this.#setState("offline");
  }

  /** Whether a code means that this token, this user or this app is not welcome; then what follows is done. */
  #isRefused(/** @type {string} */ code) {
    if (FINAL_REFUSALS.includes(code)) {
      this.#stopFor(code);
      return true;
    }
    if (!TOKEN_REFUSALS.includes(code)) return false;
    this.#token = null;
    this.#refused = code;
    if (++this.#tokensRefused > TOKENS_REFUSED_MAX) {
      this.#stopFor(code);
      return true;
    }
    // The first one has just run out, most likely: a new one is asked for at once.
    this.#reconnectAfter(this.#tokensRefused === 1 ? 0 : fullJitterMs(this.#attempt++));
    this.#setState("offline");
    return true;
  }

  #reconnectAfter(/** @type {number} */ waitMs) {
    this.#drop();
    this.#timers.clearAll();
    this.#wait(waitMs);
  }

  #wait(/** @type {number} */ waitMs) {
    this.#retryAtMs = monotonicMs() + waitMs;
    this.#timers.set("reconnect", waitMs, () => this.#open());
  }

  #stopFor(/** @type {string} */ code) {
    if (this.#stopped) return;
    // Whoever starts it again has a reason to: with another token, perhaps.
    this.#token = null;
    this.#refused = TOKEN_REFUSALS.includes(code) ? code : null;
    this.stop();
    this.#parts.stopped(code, this.#ban);
  }

  /** Lets go of the socket. What was not answered may or may not have happened: its caller knows that by `lost`. */
  #drop() {
    const socket = this.#socket;
    this.#socket = this.#opening = null;
    this.#generation++;
    if (socket) {
      socket.onopen = socket.onmessage = socket.onclose = () => {};
      try {
        socket.close(CLOSE_NORMAL);
      } catch {
        // It never was open.
      }
    }
    const timed = [...this.#waiting.values()];
    for (const { timer } of timed) clearTimeout(timer);
    const unanswered = [...timed, ...this.#queue];
    this.#waiting.clear();
    this.#queue = [];
    this.#state = "offline";
    for (const { reject } of unanswered) reject(lost());
  }

  #setState(/** @type {ConnectionState} */ state) {
    this.#state = state;
    this.#parts.state(state);
  }
}

/** @type {Refusal} */
const UNREADABLE = { code: "internal", message: "the server gave no reason", retryable: true };
