// A server of the protocol in a few lines, over real WebSockets: what a client needs to be tested against what a healthy
// cluster rarely does. Its users' tokens are their ids.

import { once } from "node:events";
import { createServer } from "node:http";

import { WebSocket, WebSocketServer } from "ws";

import { Client } from "../../src/index.js";
import { directConversationId, newUlid } from "../../src/model/ids.js";

const LIMITS = { frame_bytes: 65_536, frame_envelopes: 64, content_bytes: 16_384, ciphertext_bytes: 32_768 };
const READS = {
  "profile:get": () => ["profile:list", { users: [] }],
  "profile:sync": (query) => ["profile:changes", profileChanges([], query)],
  "stream:list": () => ["ok", { streams: [] }],
  "block:list": () => ["block:page", { user_ids: [], has_more: false }],
  "presence:subscribe": () => ["presence:list", { users: [] }],
  "presence:unsubscribe": () => ["ok", {}],
  "dm:typing": () => ["ok", {}],
  ping: () => ["pong", {}],
};

export class Server {
  /** Conversation id → `{ members, events, joined }`. */
  conversations = new Map();
  /** User id → `{ rev, rows: Map<conversation id, rev> }`. */
  mailboxes = new Map();
  sessions = new Set();
  /** All commands, as `{ user, type, data }`. */
  heard = [];
  handshakes = [];
  pingIntervalMs = 25_000;
  /** More fields of `welcome`. */
  welcome = {};
  /** `(type, data, session)` may return `null` for no answer, `{ error }`, `{ reply: [type, data] }`, or nothing. */
  intercept = () => undefined;
  /** Whether a push is dropped: `resync` tells. */
  isDropped = () => false;
  /** `{ status, headers }` where the handshake is refused. */
  refusal = null;
  #http = createServer();
  #sockets = new Set();

  async listen() {
    const sockets = new WebSocketServer({ noServer: true, handleProtocols: () => "tertulia.v1.json" });
    this.#http.on("connection", (socket) => this.#sockets.add(socket));
    this.#http.on("upgrade", (request, socket, head) => {
      this.handshakes.push(Date.now());
      if (this.refusal) {
        const headers = Object.entries(this.refusal.headers ?? {}).map(([name, value]) => `${name}: ${value}\r\n`);
        return socket.end(`HTTP/1.1 ${this.refusal.status} No\r\n${headers.join("")}Content-Length: 0\r\n\r\n`);
      }
      sockets.handleUpgrade(request, socket, head, (opened) => this.#opened(opened));
    });
    this.#http.listen(0, "127.0.0.1");
    await once(this.#http, "listening");
    this.url = `http://127.0.0.1:${this.#http.address().port}`;
    return this;
  }

  /** Answers plain HTTP requests, which otherwise get no response. */
  onRequest(listener) {
    this.#http.on("request", listener);
  }

  stop() {
    this.#http.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  /** A client of this user, which is ended with the test. */
  async client(t, user, options = {}) {
    const token = () => user;
    const client = await Client.open({
      ...{ url: this.url, userId: user, token, platform: "bot", version: "1.0", WebSocket },
      ...options,
    });
    t.after(() => client.stop());
    return client;
  }

  sessionsOf(user) {
    return [...this.sessions].filter((session) => session.user === user);
  }

  push(user, type, data) {
    for (const session of this.sessionsOf(user)) session.say({ type, data });
  }

  close(user, code, error) {
    for (const session of this.sessionsOf(user)) {
      if (error) session.say({ type: "error", error: { code: error, message: error, retryable: false } });
      session.socket.close(code);
    }
  }

  heardOf(type) {
    return this.heard.filter((command) => command.type === type);
  }

  mailbox(user) {
    if (!this.mailboxes.has(user)) this.mailboxes.set(user, { rev: 0, rows: new Map() });
    return this.mailboxes.get(user);
  }

  conversation(id, members) {
    if (!this.conversations.has(id)) this.conversations.set(id, { id, members, events: [], joined: new Map() });
    return this.conversations.get(id);
  }

  /** Commits an event, once for each `temp_id`, and tells everybody but `except`. */
  commit(conversation, sender, fields, except = null) {
    const { events, members, id } = conversation;
    const earlier = events.find((event) => event.sender_id === sender && event.temp_id === fields.temp_id);
    if (earlier) return earlier;
    const isMessage = (fields.kind ?? "message") === "message";
    const event = {
      ...{ kind: "message", temp_id: newUlid(), ...fields },
      ...{ id: newUlid(), conversation_id: id, seq: events.length + 1, sender_id: sender, created_at_ms: Date.now() },
      message_no: (events.at(-1)?.message_no ?? 0) + (isMessage ? 1 : 0),
    };
    events.push(event);
    for (const member of members) {
      const mailbox = this.mailbox(member);
      mailbox.rows.set(id, ++mailbox.rev);
    }
    for (const session of this.sessions) {
      if (session === except || !members.includes(session.user)) continue;
      if (this.isDropped()) session.say({ type: "resync", data: { reason: "overflow" } });
      else session.say(isMessage ? { type: "dm:new", data: { message: event } } : { type: "dm:edited", data: { event } });
    }
    return event;
  }

  write(from, to, content) {
    const conversation = this.conversation(directConversationId(from, to), [...new Set([from, to])]);
    return this.commit(conversation, from, { content });
  }

  #opened(socket) {
    const session = { socket, user: null, say: (envelope) => socket.send(JSON.stringify(envelope)) };
    this.sessions.add(session);
    socket.on("close", () => this.sessions.delete(session));
    socket.on("message", (text) => {
      for (const command of [JSON.parse(text)].flat()) this.#command(session, command);
    });
  }

  #command(session, { id, type, data }) {
    this.heard.push({ user: session.user, type, data });
    const instead = this.intercept(type, data, session);
    if (instead === null) return;
    if (instead?.error) return session.say({ id, type: "error", error: { message: "", retryable: true, ...instead.error } });
    const [reply, answer] = instead?.reply ?? this.#answer(session, type, data);
    session.say(reply === "error" ? { id, type: reply, error: answer } : { id, type: reply, data: answer });
  }

  #answer(session, type, data) {
    if (type === "hello") return this.#hello(session, data);
    if (READS[type]) return READS[type](data);
    const me = session.user;
    if (type === "session:list") return ["sessions", { sessions: [{ sign_in_id: "S1", since_ms: 1, connected: false, current: false }] }];
    if (type === "session:sign_out") return ["signed_out", { current: ["this", "everywhere"].includes(data.scope) }];
    if (type === "report:create") return ["reported", { report_id: `R-${data.temp_id}` }];
    if (type === "sync") return ["sync:page", this.#sync(me, data.rev)];
    if (type === "dm:send") {
      const id = data.conversation_id ?? directConversationId(me, data.to);
      const conversation = this.conversation(id, [...new Set([me, data.to])]);
      const { to, conversation_id: _, ...fields } = data;
      return ["dm:ack", { temp_id: data.temp_id, message: this.commit(conversation, me, fields, session) }];
    }
    const conversation = this.conversations.get(data.conversation_id);
    if (!conversation) return ["error", { code: "not_found", message: "no such conversation", retryable: false }];
    if (type === "dm:edit" || type === "dm:react") {
      const message_seq = conversation.events.find((event) => event.id === data.message_id)?.seq;
      const fields = { ...data, kind: type === "dm:edit" ? "edit" : "reaction", message_seq };
      return ["dm:ack", { temp_id: data.temp_id, message: this.commit(conversation, me, fields, session) }];
    }
    const settings = conversation.events.findLast((event) => event.settings)?.settings;
    if (type === "conversation:get") return ["conversation", { settings }];
    if (type === "conversation:update") {
      const fields = { kind: "updated", temp_id: data.temp_id, changed: Object.keys(data.change.settings ?? {}) };
      fields.settings = { ...settings, ...data.change.settings, seq: conversation.events.length + 1 };
      return ["dm:ack", { temp_id: data.temp_id, message: this.commit(conversation, me, fields, session) }];
    }
    if (type === "history") return ["history:page", this.#history(conversation, me, data)];
    if (type === "dm:read" || type === "dm:delivered") {
      const readSeq = type === "dm:read" ? data.seq : 0;
      return ["dm:marked", { conversation_id: conversation.id, delivered_seq: data.seq, read_seq: readSeq }];
    }
    return ["error", { code: "unknown_type", message: type, retryable: false }];
  }

  #hello(session, { token, installation }) {
    const refusal = this.refusesInstallation?.(installation);
    if (refusal) return ["error", { message: "refused", retryable: false, ...refusal }];
    session.user = token;
    const { rev } = this.mailbox(token);
    const limits = { ...LIMITS, temp_id_bytes: 64, commands_in_flight: 64 };
    const welcome = { user: { user_id: token, name: "somebody" }, session_id: newUlid(), rev, in_large_group: false, level: 19 };
    return ["welcome", { ...welcome, ping_interval_ms: this.pingIntervalMs, limits, ...this.welcome }];
  }

  #sync(user, rev) {
    const mailbox = this.mailbox(user);
    if (rev > mailbox.rev) return { conversations: [], rev, has_more: false, reset: true, unread_total: 0 };
    const changed = [...mailbox.rows].filter(([, at]) => at > rev);
    const conversations = changed.map(([id]) => this.#row(this.conversations.get(id), user));
    return { conversations, rev: mailbox.rev, has_more: false, reset: false, unread_total: 0 };
  }

  #row({ id, members, events, joined, isGroup }, user) {
    const last = events.at(-1);
    const peer = isGroup || members.length > 2 ? undefined : (members.find((member) => member !== user) ?? user);
    return {
      ...{ conversation_id: id, kind: peer ? "direct" : "group", peer_id: peer, joined_seq: joined.get(user) ?? 1 },
      ...{ last_seq: last.seq, last_event_id: last.id, last_at_ms: last.created_at_ms },
      ...{ last_message_no: last.message_no, read_seq: 0, unread: last.message_no },
      ...{ others_delivered_seq: 0, others_read_seq: 0, settings_seq: events.findLast((it) => it.settings)?.seq },
    };
  }

  #history({ id, events, joined, floor = 0 }, user, { after_seq: after, before_seq: before, limit = 50 }) {
    const readable = events.filter((event) => event.seq >= (joined.get(user) ?? 1) && event.seq > floor);
    const earlier = readable.filter((event) => before === undefined || event.seq < before).slice(-limit);
    const page = after === undefined ? earlier : readable.filter((event) => event.seq > after).slice(0, limit);
    const hasMore = page.length > 0 && (after === undefined ? page[0] !== readable[0] : page.at(-1) !== readable.at(-1));
    return { conversation_id: id, events: page, has_more: hasMore, last_seq: events.length };
  }
}

/** The data of a reply to `profile:sync`, from a server that has these profiles. */
export function profileChanges(profiles, { users }) {
  const found = users.map(({ user_id }) => profiles.find((it) => it.user_id === user_id));
  const changed = found.flatMap((profile) => (profile ? { profile, version: 1 } : []));
  return { changed, missing: [...found.keys()].filter((position) => !found[position]) };
}

/** Waits until something is so. */
export async function until(what, isSo, deadlineMs = 10_000) {
  const giveUpMs = Date.now() + deadlineMs;
  while (!isSo()) {
    if (Date.now() > giveUpMs) throw new Error(`not in time: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

export const isOnline = (client) => until("online", () => client.state === "online");

export const textsOf = (client, id) => client.conversation(id)?.log.events.map((event) => event.content) ?? [];
