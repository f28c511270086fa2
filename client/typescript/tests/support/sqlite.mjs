// A client on a real SQLite file, and a scripted server whose history has edits, deletions and reactions applied.

import { mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";

import BetterSqlite from "../../../../tests/sqlite/index.cjs";
import { Client, directConversationId } from "../../src/index.js";
import { nodeSqlite, sqliteStorage } from "../../src/sqlite/index.js";
import { ANA, ME } from "./events.mjs";
import { Server, isOnline, until } from "./server.mjs";

/** `SQLITE=better-sqlite3` runs these tests on that library, which the random tests and those of React always use. */
export const Database = process.env.SQLITE === "better-sqlite3" ? BetterSqlite : DatabaseSync;

export const numbered = (from, to, word = "text") =>
  Array.from({ length: to - from + 1 }, (_, n) => `${word} ${from + n}`);

export async function phone(t) {
  const server = await new Server().listen();
  server.intercept = (type) => (type === "stream:list" ? { reply: ["ok", { streams: [] }] } : undefined);
  const folder = mkdtempSync(join(tmpdir(), "tertulia-sqlite-"));
  const path = join(folder, "chat.db");
  const db = new Database(path);
  const [clients, errors] = [[], []];
  t.after(async () => {
    await Promise.all(clients.map((client) => client.stop()));
    server.stop();
    db.close();
    rmSync(folder, { recursive: true });
  });
  async function open({ userId = ME, driver = nodeSqlite(db), storage, ...options } = {}) {
    const client = await Client.open({
      ...{ url: server.url, userId, token: () => userId, platform: "bot", version: "1.0" },
      storage: storage ?? sqliteStorage(driver, options),
    });
    client.on("storage", (error) => errors.push(error));
    clients.push(client);
    return client;
  }
  return {
    ...{ server, db, path, errors, open },
    chat: (peer = ANA) => chatOf(server, peer),
    /** Whether any file has this text, also in unused space. */
    hasBytes: (text) => readdirSync(folder).some((name) => readFileSync(join(folder, name)).includes(text)),
    count: () => db.prepare("SELECT count(*) n FROM tertulia_event").get().n,
    /** Runs the app once, and scrolls to the beginning of these chats. */
    async fetchAll(chats, options) {
      const client = await connect(await open(options), ...chats);
      for (const chat of chats) await scroll(client, chat);
      await client.stop();
    },
  };
}

/** Resolves once it has the newest event of these chats. */
export async function connect(client, ...chats) {
  client.start();
  await isOnline(client);
  const isCurrent = ({ id, events }) => client.conversation(id)?.log.last?.id === events.at(-1).id;
  await until("the newest events", () => chats.every(isCurrent));
  return client;
}

/** Loads older pages while there are any. Resolves with the texts. */
export async function scroll(client, { id }) {
  const conversation = client.conversation(id);
  for (let before; before !== conversation.log.firstSeq;) {
    before = conversation.log.firstSeq;
    await client.loadOlder(conversation, { limit: 200 });
  }
  return client.timeline(conversation).flatMap((item) => item.text ?? []);
}

export const found = async (client, text, options) =>
  (await client.search.local(text, options)).hits.map((it) => it.seq);

function chatOf(server, peer) {
  const chat = server.conversation(directConversationId(ME, peer), [ME, peer]);
  const at = (seq) => chat.events[seq - 1];
  const commit = (fields) => server.commit(chat, peer, fields);
  const about = (seq, kind, fields) => commit({ kind, message_id: at(seq).id, message_seq: seq, ...fields });
  return Object.assign(chat, {
    about,
    commit,
    say: (...texts) => (texts.forEach((content) => commit({ content })), chat),
    edit: (seq, content) =>
      Object.assign(at(seq), { content, edited_at_ms: about(seq, "edit", { content }).created_at_ms }),
    react(seq, change = "add") {
      about(seq, "reaction", { emoji: "👍", change });
      const count = (at(seq).reactions?.[0]?.count ?? 0) + (change === "add" ? 1 : -1);
      at(seq).reactions = count > 0 ? [{ emoji: "👍", count, mine: false }] : [];
    },
    reply(seq, content) {
      const it = commit({ content, thread: at(seq).id, thread_seq: seq });
      const last = { last_id: it.id, last_seq: it.seq, last_sender_id: peer, last_at_ms: it.created_at_ms };
      at(seq).replies = { count: (at(seq).replies?.count ?? 0) + 1, ...last };
    },
    erase(seq) {
      at(seq).deleted_at_ms = about(seq, "delete").created_at_ms;
      for (const event of [at(seq), ...chat.events.filter((it) => it.message_seq === seq)]) {
        if (event.kind === "reaction") event.kind = "unknown";
        for (const field of ["content", "emoji", "change", "reactions", "edited_at_ms"]) delete event[field];
      }
    },
  });
}
