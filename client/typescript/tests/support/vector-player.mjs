// Drives a client through the steps of a vector, on a virtual clock and without sockets.

import { setImmediate } from "node:timers/promises";

import { files, memoryFiles } from "../../src/files/index.js";
import { Client, OutboxFull, memoryStorage } from "../../src/index.js";
import { ANA, CONVERSATION as GROUP, ME } from "./events.mjs";
import { DIRECT, Server, errorOf, eventId, seqOf } from "./vector-server.mjs";

const STEP_MS = 5_000;

/** Replaces the timers until the test ends. Returns a function that lets time pass, jumping from timer to timer. */
function virtualClock(t) {
  const replace = (object, name, value) => {
    const real = object[name];
    object[name] = value;
    t.after(() => (object[name] = real));
  };
  const timers = new Set();
  let nowMs = 1_000_000;
  replace(globalThis, "setTimeout", (action, delayMs = 0) => {
    const timer = { action, atMs: nowMs + delayMs };
    timers.add(timer);
    return timer;
  });
  replace(globalThis, "clearTimeout", (timer) => timers.delete(timer));
  replace(Date, "now", () => Math.floor(nowMs));
  replace(performance, "now", () => nowMs);
  replace(Math, "random", () => 0.5);
  replace(console, "warn", () => {});
  return async (waitMs) => {
    const endMs = nowMs + waitMs;
    for (;;) {
      await setImmediate();
      const [next] = [...timers].sort((a, b) => a.atMs - b.atMs);
      if (!next || next.atMs > endMs) return void (nowMs = endMs);
      timers.delete(next);
      nowMs = next.atMs;
      next.action();
    }
  };
}

function shown({ isDeleted, event, text, attachments, uploads, reactions, thread, state }) {
  if (isDeleted) return "(deleted)";
  const parts = [
    text,
    ...(uploads ?? attachments).map((it) => `[${it.name}]`),
    event?.edited_at_ms && "(edited)",
    ...reactions.map((it) => `${it.emoji}${it.count}`),
    thread && `(in ${seqOf(thread)})`,
    event?.replies && `(replies: ${event.replies.count})`,
    state !== "sent" && `(${state})`,
  ];
  return parts.filter(Boolean).join(" ");
}

export class Player {
  #server = new Server();
  #storage = memoryStorage();
  #files = { ...memoryFiles(), upload: async () => 200 };
  #id = DIRECT;
  #isReachable = true;
  #socket = null;
  #tokens = 0;
  #encrypts;
  #run;
  #client;

  /** With `encrypts`, the client has a stand-in for the option `encryption`. */
  static async online(t, { encrypts }) {
    const player = new Player();
    player.#encrypts = encrypts;
    player.#run = virtualClock(t);
    await player.#open();
    await player.#run(0);
    return player;
  }

  /** Plays a step, and resolves with everything that it may expect. */
  async play(step) {
    this.#server.heard = { sent: [], marks: [], session: [], asked: [], refused: [] };
    this.#serve(step);
    await this.#run(0);
    for (const [name, ...values] of step.does ?? []) await this.#act(name, ...values);
    await this.#run(step.waits_ms ?? STEP_MS);
    return { ...this.#screen(), ...this.#server.heard };
  }

  async #open() {
    const connect = (socket) => this.#connect(socket);
    class WebSocket {
      constructor() {
        connect(this);
      }
    }
    this.#client = await Client.open({
      ...{ url: "http://127.0.0.1", userId: ME, platform: "test", version: "1", WebSocket, storage: this.#storage },
      token: (refused) => this.#token(refused),
      fetch: async (url, { body }) => this.#fetch(url, body),
      files: files({ store: this.#files }),
      encryption: this.#encrypts ? { attach: cipher } : undefined,
    });
    this.#client.start();
  }

  #token(refused) {
    this.#server.note("asked", refused ? "new" : "any");
    const answer = this.#server.nextAnswer("token");
    if (answer === "fails") throw new Error("no token now");
    if (answer === undefined) this.#tokens++;
    return answer === "nothing" ? null : `t${this.#tokens}`;
  }

  #connect(socket) {
    socket.close = () => this.#socket === socket && (this.#socket = null);
    socket.send = (frame) => {
      for (const command of [JSON.parse(frame)].flat()) {
        const response = this.#socket === socket ? this.#server.respond(command) : "silence";
        if (response === "cut") this.#close(1006);
        else if (response !== "silence") this.#receive(response);
      }
    };
    this.#socket = this.#isReachable ? socket : null;
    setTimeout(() => (this.#socket === socket ? socket.onopen() : socket.onclose({})));
  }

  #receive(envelope) {
    const [socket, data] = [this.#socket, JSON.stringify(envelope)];
    setTimeout(() => socket?.onmessage({ data }));
  }

  #close(code) {
    const socket = this.#socket;
    this.#socket = null;
    setTimeout(() => socket?.onclose({ code }));
  }

  #fetch(url, body) {
    if (!this.#isReachable || !url.includes("/v1/attachments")) throw new Error("unreachable");
    const reply = (status, json) => ({ status, ok: status < 300, text: async () => JSON.stringify(json) });
    const { filename: name } = JSON.parse(body);
    if (url.endsWith("/complete")) return reply(200, { key: name, name, content_type: "image/png", size_bytes: 1 });
    this.#server.note("sent", `upload ${name}`);
    const answer = this.#server.nextAnswer("upload");
    return answer ? reply(400, errorOf(answer)) : reply(201, { attachment_id: name, headers: {} });
  }

  #serve(step) {
    const { stored = [], written = [], pushed = [], receipts = [] } = step;
    if (step.in) this.#id = step.in === "group" ? GROUP : DIRECT;
    const [server, id] = [this.#server, this.#id];
    if (step.restored) server.restore();
    if (step.welcome) server.welcome = step.welcome;
    Object.assign(server.answers, structuredClone(step.answers));
    for (const event of [...stored, ...written]) server.store(id, event);
    for (const event of [...written, ...pushed]) this.#receive(server.push(id, event));
    for (const receipt of receipts) this.#receive({ type: "dm:receipt", data: { conversation_id: id, ...receipt } });
    if (step.kept) this.#receive({ type: "conversation:kept", data: { conversation_id: id, kept: step.kept } });
    for (const data of step.blocks ?? []) {
      server.blocked[data.blocked ? "add" : "delete"](data.user_id);
      this.#receive({ type: "block:changed", data });
    }
    if (step.resync) this.#receive({ type: "resync", data: { reason: "overflow" } });
    if (step.closes) this.#close(step.closes);
    if (step.network === undefined) return;
    this.#isReachable = step.network;
    if (step.network) this.#client.network(true);
    else this.#close(1006);
  }

  async #act(name, first, second) {
    const client = this.#client;
    const conversation = () => (this.#id === GROUP ? client.conversation(GROUP) : client.direct(ANA));
    const event = (seq) => conversation().log.find(eventId(this.#id, seq));
    const failed = () => client.unsent.find((it) => it.state === "failed");
    const send = async (content, { thread, custom, files = [] } = {}) => {
      const fresh = files.map((name) => ({ name, content_type: "image/png", source: new Uint8Array(1) }));
      try {
        await client.send(conversation(), { content, custom, thread: eventId(this.#id, thread), files: fresh });
      } catch (error) {
        this.#server.note("refused", error instanceof OutboxFull ? "outbox_full" : error.code);
      }
    };
    const actions = {
      send: () => send(first, second),
      send_many: () => Promise.all(Array.from({ length: first }, (_, n) => send(String(n)))),
      edit: () => client.edit(conversation(), event(first), second),
      delete: () => client.erase(conversation(), event(first)),
      react: () => client.react(conversation(), event(first), "+", second),
      rename: () => client.groups.rename(conversation(), first),
      leave: () => client.groups.leave(conversation()),
      choose: () => client.keep(conversation(), { notify: first }),
      read_thread: () => client.threads.markRead(conversation(), event(second)),
      read() {
        client.show(conversation());
        client.markRead(event(first));
      },
      retry: () => client.retry(failed()),
      discard: () => client.discard(failed()),
      start: () => client.start(),
      restart: () => client.stop().then(() => this.#open()),
    };
    await actions[name]();
  }

  #screen() {
    const client = this.#client;
    const conversation = client.conversation(this.#id);
    const messages = (conversation ? client.timeline(conversation) : []).filter((it) => it.type === "message");
    return {
      shows: messages.map(shown),
      progress: messages.filter((it) => it.mine).map((it) => it.progress),
      data: messages.map((it) => ({ custom: it.custom ?? null, app_data: it.appData ?? null })),
      forwarders: messages.map((it) => it.event?.forwarded_from?.sender_id ?? null),
      unread: client.unreadTotal,
      badge: client.badge,
      waiting: client.unsent.filter((it) => it.state === "pending").length,
      failed: client.unsent.filter((it) => it.state === "failed").map((it) => it.reason.code),
      name: conversation?.name,
      member: conversation?.isMember,
      slow_mode_s: conversation?.settings.slow_mode_s,
      state: client.stoppedBy ? "stopped" : client.state === "online" ? "online" : "connecting",
    };
  }
}

/**
 * A fake encryption that starts once the client knows that the settings or the cluster require it. Its ciphertext is
 * the plain text.
 */
function cipher(client) {
  const turnedOn = new Set();
  const isRequired = (id) => {
    const { encryptionPolicy, settings } = client.conversation(id);
    if (settings.encryption_on) turnedOn.add(id);
    return turnedOn.has(id) || encryptionPolicy === "required";
  };
  return {
    writing: (_conversation, _type, data) => data,
    sending: async ({ conversationId }, data) =>
      isRequired(conversationId) ? { ...data, content: undefined, ciphertext: data.content } : data,
    mayStream: ({ id }) => !isRequired(id),
    touched() {},
    reveal() {},
  };
}
