// Runs in Hermes: a small app with the phones' encryption. encryption.mjs calls its steps and checks their results.

import "./expo.mjs";

import { Client } from "tertulia-client";
import { sqliteStorage } from "tertulia-client/sqlite";
import { messagesView } from "tertulia-client/views";

import { runVectors } from "../../../web-encryption/tests/support/vectors.mjs";
import { encryption } from "../../encryption/src/core";
import { chooseEngine } from "../../encryption/src/engines";
import { serve } from "./prelude.mjs";
import { until } from "./until.mjs";

let client, device;

serve({
  /** Resolves with the engine, and with what was reported. */
  async open({ url, userId, token }) {
    const [{ open, openDatabase }, reports] = [encryption(), []];
    device = await open({ userId, storageName: "chat", openDatabase, report: (error) => reports.push(error.message) });
    const storage = sqliteStorage((await openDatabase("chat.db")).driver);
    client = await Client.open({
      url,
      userId,
      token: () => token,
      platform: "android",
      version: "1.0",
      storage,
      encryption: device,
    });
    return [device.engine, reports];
  },
  vectors: async (vectors) => runVectors(vectors, (await chooseEngine(() => {})).engine),
  async connect() {
    client.start();
    await until(client, () => client.state === "online" && client.isSynced);
    await device.published();
  },
  async send(id, texts, { isEncrypted = true } = {}) {
    await until(client, () => client.conversation(id));
    const chat = client.conversation(id);
    await device.setEncrypted(chat, isEncrypted);
    for (const text of texts) await client.send(chat, text);
    await until(client, () => client.state !== "online" || client.outgoing(chat).length === 0);
  },
  /** Opens a chat, and resolves with its texts once it shows `count` of them. */
  async read(id, count) {
    await until(client, () => client.conversation(id));
    client.show(client.conversation(id));
    const view = messagesView(client, id);
    const stop = view.subscribe(() => {});
    const texts = () => view.getSnapshot().items.flatMap((row) => row.text ?? []);
    await until(client, () => texts().length >= count);
    stop();
    return texts();
  },
  search: async (text) => (await client.search.local(text)).hits.length,
  stop: () => client.stop(),
  signOut: () => client.signOutAndWipe({ timeoutMs: 30_000 }),
});
