// A large database, and an app's first screen on it: for a test and a benchmark.

import { Client } from "../../src/index.js";
import { Conversation } from "../../src/model/conversation.js";
import { Database } from "../../src/sqlite/database.js";
import { sqliteStorage } from "../../src/sqlite/index.js";
import { StoredLog } from "../../src/sqlite/stored-log.js";
import { openUser } from "../../src/sqlite/users.js";
import { CONVERSATION, ME, message, row } from "./events.mjs";

/** Stores a conversation of `count` messages, all read. */
export async function seed(driver, count, id = CONVERSATION) {
  const database = new Database(driver);
  const { user } = await database.use((sql) => openUser(sql, ME));
  const at = (seq) => message(seq, { conversation_id: id, content: `Shall we meet at the café near number ${seq}?` });
  const conversation = new Conversation(id, ME);
  conversation.applyRow(row({ last_seq: count, last_message_no: count, read_seq: count }));
  conversation.log.add(at(count));
  for (let from = 1; from <= count; from += 2_000) {
    const length = Math.min(2_000, count + 1 - from);
    await database.transaction(async (sql) => {
      const log = await StoredLog.open(sql, user, id);
      await log.add(Array.from({ length }, (_, n) => ({ event: at(from + n), asOf: count })));
      await log.save(JSON.stringify(conversation.snapshot(1)));
    });
  }
}

/** Opens a client offline, and shows the first conversation of its list. */
export async function firstScreen(driver) {
  const client = await Client.open({
    ...{ url: "http://unused.invalid", userId: ME, token: () => null, platform: "bot", version: "1.0" },
    ...{ WebSocket: class {}, storage: sqliteStorage(driver) },
  });
  const [conversation] = client.list();
  client.show(conversation);
  await client.loadOlder(conversation);
  return { client, messages: client.timeline(conversation).filter((item) => item.type === "message") };
}
