// Runs in Hermes: a small app on all entry points of the client. run.mjs calls its steps and checks their results.

import { ask, serve } from "./prelude.mjs";

import { Client } from "tertulia-client";
import { files } from "tertulia-client/files";
import { push } from "tertulia-client/push";
import { expoSqlite, sqliteStorage } from "tertulia-client/sqlite";
import { linksOf, parse, plainText, truncate } from "tertulia-client/text";
import { listView, messagesView } from "tertulia-client/views";

import { until } from "./until.mjs";

const lent = (object, methods) =>
  Object.fromEntries(methods.map((method) => [method, (...values) => ask(object, method, ...values)]));

const store = {
  ...lent("files", ["keep", "list", "uri", "remove", "upload", "download"]),
  read: async (name) => Uint8Array.from(await ask("bytes", name)),
};

let client, chat, view;

const messages = () => view.getSnapshot().items.filter((row) => row.type === "message");

const steps = {
  async open({ url, userId, token, peerId }) {
    client = await Client.open({
      url,
      userId,
      token: () => token,
      platform: "android",
      version: "1.0",
      storage: sqliteStorage(expoSqlite(lent("sql", ["getAllAsync", "runAsync"]))),
      files: files({ store }),
      push: push(),
    });
    client.on("storage", (error) => error && console.error(error));
    chat = client.direct(peerId);
    client.show(chat);
    view = messagesView(client, chat.id);
    view.subscribe(() => {});
  },
  send: async (content) => void (await client.send(chat, content)),
  register: (registration) => client.push.register(registration),
  async connect() {
    client.start();
    await until(client, () => client.push.state !== "pending" && client.outgoing(chat).length === 0);
    return client.push.state;
  },
  async rows(count) {
    await until(client, () => messages().length === count && !view.getSnapshot().isLoadingOlder);
    return messages().map(({ text, attachments, uploads }) => ({ text, attachments, uploads }));
  },
  /** Reacts to one row, and reports which rows are still the same objects afterwards. */
  async react(index, emoji) {
    const before = messages();
    await client.react(chat, before[index].event, emoji);
    await until(client, () => client.outgoing(chat).length === 0);
    return messages().map((row, at) => row === before[at]);
  },
  previews: () =>
    listView(client)
      .getSnapshot()
      .items.map((row) => row.preview?.text),
  file: (index) => client.files.uri(messages()[index].event, 0),
  search: async (text) =>
    (await client.search.local(text)).hits.map((hit) => hit.excerpt.map((part) => part.text).join("")),
  read: (text) => [plainText(text), linksOf(parse(text)), truncate(text, 1)],
  quietHours: (hours) => client.push.setQuietHours(hours),
  background: async () => (await client.background({ timeoutMs: 30_000 })).length,
  notified: (data) => client.push.take(data)?.seq,
  signOut() {
    client.start();
    return client.signOutAndWipe({ timeoutMs: 30_000 });
  },
};

serve(steps);
