// Ana's conversations on the scripted server, with names, members, settings, search and files: all that a whole screen asks for.

import { directConversationId, newUlid } from "../../src/model/ids.js";
import { revise, targetOf } from "../../src/model/revise.js";
import { Server, profileChanges } from "./server.mjs";

export const PEOPLE = Object.fromEntries(
  ["Ana", "Omar", "Mei", "Lucía", "Maximiliane Wolkenstein-Rodenegg"].map((name, index) => [
    name.split(" ")[0],
    { user_id: `01ARZ3NDEKTSV4RRFFQ69G5FA${index}`, name },
  ]),
);
export const [ANA, OMAR, MEI, LUCIA, MAX] = Object.values(PEOPLE).map((it) => it.user_id);
/** A token in the JWT format that the kits require. */
export const TOKEN = [{ alg: "none" }, { sub: ANA }, {}]
  .map((it) => Buffer.from(JSON.stringify(it)).toString("base64url"))
  .join(".");

const ok = (data = {}) => ({ reply: ["ok", data] });

export class World {
  /** A path → its content type and body. */
  files = new Map([["/v1/notifications", ["application/json", '{"previews": true}']]]);
  profiles = Object.values(PEOPLE).map((it) => ({ ...it }));
  blocked = [];

  static async start() {
    const world = new World();
    const server = (world.server = await new Server().listen());
    server.welcome = { user: PEOPLE.Ana };
    server.intercept = (type, data) => world.#answer(type, data);
    server.onRequest((request, response) => world.#serve(request.url.split("?")[0], response));
    world.url = server.url;
    return world;
  }

  stop() {
    this.server.stop();
  }

  /** A group that Ana is a member of. Its log is empty. Set its `row` to override fields of its row. */
  group(name, settings = {}) {
    const fields = { name, settings: { seq: 0, ...settings }, readSeq: 0, kept: { version: 0 } };
    return Object.assign(this.server.conversation(newUlid(), [ANA, OMAR, MEI, LUCIA, MAX]), fields);
  }

  direct(peer) {
    const fields = { peer, settings: { seq: 0 }, readSeq: 0, kept: { version: 0 } };
    return Object.assign(this.server.conversation(directConversationId(ANA, peer), [ANA, peer]), fields);
  }

  /** Commits a message or another event, and applies it to the message that it is about. */
  say(chat, sender, content) {
    const event = this.server.commit(chat, sender, typeof content === "string" ? { content } : content);
    const index = (targetOf(event)?.seq ?? 0) - 1;
    if (index >= 0) chat.events[index] = revise(chat.events[index], event, ANA);
    if (sender === ANA) chat.readSeq = event.seq;
    return event;
  }

  about(chat, sender, { id, seq }, fields) {
    return this.say(chat, sender, { message_id: id, message_seq: seq, ...fields });
  }

  reply(chat, sender, { id, seq }, content) {
    const fields = typeof content === "string" ? { content } : content;
    return this.say(chat, sender, { ...fields, thread: id, thread_seq: seq });
  }

  pin(chat, { id, seq }) {
    const pinned = [...(chat.settings.pinned ?? []), { message_id: id, message_seq: seq }];
    chat.settings = { ...chat.settings, pinned, seq: chat.events.length + 1 };
    this.say(chat, ANA, { kind: "updated", changed: ["pinned"], settings: chat.settings });
  }

  /** Changes the conversation's settings as if from another of Ana's devices. */
  keep(chat, change) {
    chat.kept = { ...chat.kept, ...change, version: chat.kept.version + 1 };
    this.server.push(ANA, "conversation:kept", { conversation_id: chat.id, kept: chat.kept });
  }

  block(userId, blocked = true) {
    this.blocked = blocked ? [...this.blocked, userId] : this.blocked.filter((it) => it !== userId);
    this.server.push(ANA, "block:changed", { user_id: userId, blocked });
  }

  typing(chat, userId, typing = true) {
    this.server.push(ANA, "dm:typing", { conversation_id: chat.id, user_id: userId, typing, expires_in_ms: 10_000 });
  }

  #answer(type, data) {
    const chat = this.server.conversations.get(data?.conversation_id);
    const all = () => [...this.server.conversations.values()].filter((it) => it.events.length > 0);
    const rowsOf = (chats) => chats.map((it) => rowOf(it, this.blocked));
    switch (type) {
      case "hello":
        // The scripted server uses the token as the user's id.
        return void (data.token = ANA);
      case "sync":
        return ok({
          conversations: rowsOf(all()),
          rev: this.server.mailbox(ANA).rev,
          has_more: false,
          unread_total: 0,
        });
      case "conversation:previews":
        return ok({
          conversations: rowsOf(all().filter((it) => data.conversation_ids?.includes(it.id))),
          has_more: false,
        });
      case "profile:get":
        return ok({ users: this.profiles.filter((it) => data.user_ids.includes(it.user_id)) });
      case "profile:sync":
        return ok(profileChanges(this.profiles, data));
      case "block":
      case "unblock":
        return ok({});
      case "block:list":
        return ok({ user_ids: this.blocked, has_more: false });
      case "conversation:get":
        return (
          chat && ok({ conversation_id: chat.id, settings: chat.settings, role: "admin", members: chat.members.length })
        );
      case "conversation:members":
        return ok({ members: chat.members.map(memberOf), has_more: false });
      case "conversation:keep":
        return ok({ kept: (chat.kept = { ...chat.kept, ...data.change, version: chat.kept.version + 1 }) });
      case "thread:get":
        return ok({
          messages: chat.events.filter((it) => [it.id, it.thread].includes(data.message_id)),
          has_more: false,
        });
      case "search:messages":
        return ok({ hits: all().flatMap((it) => hitsIn(it, data.text)), incomplete: false });
      case "dm:read":
        return void (chat.readSeq = Math.max(chat.readSeq, data.seq));
      case "thread:list":
      case "stream:list":
      case "search:people":
        return ok({ threads: [], streams: [], users: [] });
      default:
        return undefined;
    }
  }

  #serve(path, response) {
    const [, id, seq, index] = /^\/v1\/conversations\/(\w+)\/messages\/(\d+)\/attachments\/(\d+)$/.exec(path) ?? [];
    const key = id && this.server.conversations.get(id).events[seq - 1].attachments[index].key;
    const file = key ? ["application/json", JSON.stringify({ url: `${this.url}/${key}` })] : this.files.get(path);
    response.writeHead(file ? 200 : 404, { "content-type": file?.[0] ?? "text/plain" }).end(file?.[1]);
  }
}

const memberOf = (id) => ({ user_id: id, role: "admin", joined_seq: 1, delivered_seq: 0, read_seq: 0 });

function rowOf({ id, name, peer, events, readSeq, settings, kept, row }, blocked) {
  const last = events.at(-1);
  const messages = events.filter((it) => it.kind === "message");
  const unread = messages.filter((it) => it.seq > readSeq);
  const visible = unread.filter((it) => !it.deleted_at_ms && (peer || !blocked.includes(it.sender_id)));
  const preview = {
    last_message: messages.at(-1),
    unread_visible: visible.length,
    unread_mentions: visible.filter((it) => it.mentions?.includes(ANA)).length,
  };
  return {
    ...{ conversation_id: id, kind: peer ? "direct" : "group", peer_id: peer, name, joined_seq: 1, kept, preview },
    ...{ last_seq: last.seq, last_event_id: last.id, last_at_ms: last.created_at_ms, last_message_no: last.message_no },
    ...{ read_seq: readSeq, unread: unread.length, settings_seq: settings.seq },
    ...{ others_delivered_seq: last.seq, others_read_seq: last.seq },
    ...row,
  };
}

/** Search hits from an index that ignores blocks, clearing and timers. */
function hitsIn({ id, events }, text) {
  return events
    .filter((it) => it.kind === "message" && it.content?.includes(text))
    .map(({ id: message_id, seq, sender_id, created_at_ms, content }) => ({
      ...{ conversation_id: id, message_id, seq, sender_id, created_at_ms },
      excerpt: [{ text: content, found: true }],
    }));
}
