// The server of client/vectors/README.md. client/store/tests/vectors/server.rs is the same.

import { directConversationId } from "../../src/index.js";
import { ANA, CONVERSATION as GROUP, ME } from "./events.mjs";

export const DIRECT = directConversationId(ME, ANA);

const PUSHES = { edit: "dm:edited", delete: "dm:deleted", reaction: "dm:reacted" };
const EMPTY_REPLIES = {
  "profile:get": { users: [] },
  "profile:sync": { changed: [] },
  "presence:subscribe": { users: [] },
  "stream:list": { streams: [] },
  "conversation:members": { members: [], has_more: false },
  "conversation:keep": { kept: { version: 1 } },
  "session:renew": { token_expires_in_ms: 60_000 },
  ping: {},
};
const EVENTS = {
  "dm:send": { kind: "message" },
  "dm:edit": { kind: "edit" },
  "dm:delete": { kind: "delete" },
  "dm:react": { kind: "reaction" },
  "conversation:rename": { kind: "renamed" },
  "conversation:leave": { kind: "left", members: [{ user_id: ME, role: "member" }] },
};

export const eventId = (conversation, seq) =>
  seq && `${Number(conversation === GROUP)}${String(seq).padStart(25, "0")}`;
export const seqOf = (id) => id && Number(id.slice(1));

/** The error for an entry of `answers`, such as `rate_limited 1000`. */
export function errorOf(answer) {
  const [code, waitMs] = answer.split(" ");
  const retryable = code === "unavailable" || code === "rate_limited";
  return { code, message: code, retryable, retry_after_ms: waitMs && Number(waitMs) };
}

/** A field of the newest event that has it. */
const newest = ({ events }, field) => events.findLast((it) => it?.[field] !== undefined)?.[field];

export class Server {
  #logs = new Map();
  #rev = 0;
  /** The `temp_id` that each command first came with. */
  #tempIds = new Map();
  welcome = {};
  answers = {};
  blocked = new Set();
  /** What the client has done in this step, under the key that a vector uses to expect it. */
  heard = {};

  restore() {
    this.#logs.clear();
    this.#rev = 0;
  }

  note(key, line) {
    (this.heard[key] ??= []).push(line);
  }

  nextAnswer(type) {
    const answer = this.answers[type]?.shift();
    return answer === "ok" ? undefined : answer;
  }

  #log(id) {
    if (!this.#logs.has(id)) this.#logs.set(id, { events: [], rev: 0, delivered_seq: 0, read_seq: 0 });
    return this.#logs.get(id);
  }

  #whole(id, fields) {
    const { seq, message_seq, thread_seq } = fields;
    const event = {
      ...{ id: eventId(id, seq), conversation_id: id, kind: "message", sender_id: ANA, temp_id: `t${seq}` },
      ...{ created_at_ms: seq, message_id: eventId(id, message_seq), thread: eventId(id, thread_seq), ...fields },
    };
    const events = [...this.#log(id).events.slice(0, seq - 1), event];
    return { message_no: events.filter((it) => it?.kind === "message" && !it.silent).length, ...event };
  }

  store(id, fields) {
    const log = this.#log(id);
    log.rev = ++this.#rev;
    return (log.events[fields.seq - 1] = this.#whole(id, fields));
  }

  push(id, fields) {
    const event = this.#whole(id, fields);
    if (event.kind === "message") return { type: "dm:new", data: { message: event } };
    return { type: PUSHES[event.kind] ?? "conversation:changed", data: { event } };
  }

  /** Returns a reply, `"silence"` or `"cut"`. */
  respond({ id, type, data = {} }) {
    this.#hear(type, data);
    const answer = this.nextAnswer(type);
    if (answer === undefined) return { id, type: "ok", data: this.#execute(type, data) };
    if (answer === "silence" || answer === "cut") return answer;
    if (answer !== "lost") return { id, type: "error", error: errorOf(answer) };
    this.#execute(type, data);
    return "cut";
  }

  #hear(type, data) {
    const verb = type.split(":").at(-1);
    if (type === "hello" || type === "session:renew") this.note("session", `${verb} ${data.token}`);
    if (type === "dm:delivered" || type === "dm:read") this.note("marks", `${verb} ${data.seq}`);
    for (const mark of data.threads_read ?? []) this.note("marks", `read ${mark.read_seq} in ${mark.thread_seq}`);
    if (!data.temp_id) return;
    const words = [
      ...[verb, seqOf(data.message_id), data.content, data.emoji, data.name],
      data.ciphertext && `${data.ciphertext} (encrypted)`,
      ...(data.attachments ?? []).map((it) => `[${it.key}]`),
      data.thread && `(in ${seqOf(data.thread)})`,
    ];
    const line = words.filter((it) => it !== undefined).join(" ");
    const key = `${line}${data.change}`;
    if (!this.#tempIds.has(key)) this.#tempIds.set(key, data.temp_id);
    const sent = this.#tempIds.get(key) === data.temp_id ? line : `${line} (new temp_id)`;
    this.note("sent", data.seen_seq === undefined ? sent : `${sent} (seen ${data.seen_seq})`);
  }

  #execute(type, data) {
    if (type in EMPTY_REPLIES) return EMPTY_REPLIES[type];
    if (type === "hello") return this.#welcome();
    if (type === "block:list") return { user_ids: [...this.blocked], has_more: false };
    if (type === "sync") return this.#sync(data.rev);
    const id = data.conversation_id ?? DIRECT;
    const log = this.#log(id);
    const last_seq = log.events.length;
    if (type === "history") {
      const events = log.events.filter(({ seq }) => seq > (data.after_seq ?? 0) && seq < (data.before_seq ?? Infinity));
      return { conversation_id: id, events, has_more: false, last_seq };
    }
    if (type === "dm:delivered" || type === "dm:read") {
      log.delivered_seq = Math.max(log.delivered_seq, data.seq);
      if (type === "dm:read") log.read_seq = Math.max(log.read_seq, data.seq);
      return { conversation_id: id, delivered_seq: log.delivered_seq, read_seq: log.read_seq };
    }
    if (type === "conversation:get") return { members: 2, role: "member", last_seq, settings: newest(log, "settings") };
    if (!(type in EVENTS)) throw new Error(`the vectors' server has no ${type}`);
    const own = {
      seq: last_seq + 1,
      sender_id: ME,
      message_seq: seqOf(data.message_id),
      thread_seq: seqOf(data.thread),
      keeps_unread: log.events.some((it) => it?.kind === "message" && it.seq > data.seen_seq),
    };
    const earlier = log.events.find((it) => it?.temp_id === data.temp_id);
    return { temp_id: data.temp_id, message: earlier ?? this.store(id, { ...own, ...EVENTS[type], ...data }) };
  }

  #welcome() {
    const limits = { frame_bytes: 65_536, commands_in_flight: 64 };
    const usual = { user: { user_id: ME }, rev: this.#rev, in_large_group: false, ping_interval_ms: 25_000, level: 19 };
    return { ...usual, limits, ...this.welcome };
  }

  #sync(rev) {
    const conversations = [...this.#logs].filter(([, log]) => log.rev > rev).map(([id, log]) => rowOf(id, log));
    return { conversations, rev: this.#rev, has_more: false, reset: rev > this.#rev, unread_total: 0 };
  }
}

function rowOf(id, log) {
  const events = log.events.filter(Boolean);
  const last = events.at(-1);
  const aboutMe = events.filter((it) => it.members?.some((member) => member.user_id === ME));
  const joinedSeq = aboutMe.findLast((it) => it.kind === "joined")?.seq ?? 0;
  const own = events.filter((it) => it.sender_id === ME);
  const read_seq = Math.max(log.read_seq, own.findLast((it) => !it.keeps_unread)?.seq ?? 0);
  const ownLater = own.filter((it) => it.kind === "message" && it.seq > read_seq).length;
  const readNo = (log.events[Math.max(read_seq, joinedSeq) - 1]?.message_no ?? 0) + ownLater;
  const groupKind = newest(log, "became_large") ? "large_group" : "group";
  return {
    ...(id === GROUP ? { kind: groupKind } : { kind: "direct", peer_id: ANA }),
    ...{ conversation_id: id, name: newest(log, "name"), joined_seq: Math.max(joinedSeq, 1) },
    left_seq: aboutMe.at(-1)?.kind === "left" ? aboutMe.at(-1).seq : undefined,
    ...{ last_seq: last.seq, last_event_id: last.id, last_at_ms: last.created_at_ms, last_message_no: last.message_no },
    ...{ read_seq, unread: last.message_no - readNo, others_delivered_seq: 0, others_read_seq: 0 },
    settings_seq: newest(log, "settings")?.seq,
  };
}
