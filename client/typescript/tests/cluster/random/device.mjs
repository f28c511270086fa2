// A device as an app uses it: a client, the list, and one open chat with its composer. Its network can be cut.

import { setImmediate } from "node:timers/promises";

import { WebSocket } from "ws";

import Database from "../../../../../tests/sqlite/index.cjs";
import { Client, memoryStorage } from "../../../src/index.js";
import { nodeSqlite, sqliteStorage } from "../../../src/sqlite/index.js";
import { composerView, listView, messagesView, showing } from "../../../src/views/index.js";

const watch = (view) => view.subscribe(() => {});

export class Device {
  isOffline = false;
  /** `{ id, messages, composer, close }` */
  chat = null;
  #options;
  #database;
  #entries = new Map();
  #sockets = new Set();
  #unwatch = [];

  constructor(name, account, { sqlite = false } = {}) {
    this.name = name;
    this.#database = sqlite ? new Database(":memory:") : null;
    const device = this;
    class Cuttable extends WebSocket {
      constructor(...values) {
        super(...values);
        device.#sockets.add(this);
        this.on("close", () => device.#sockets.delete(this));
        if (device.isOffline) queueMicrotask(() => this.terminate());
      }
    }
    this.#options = { ...account, platform: "web", version: "1.0", fetch: null, WebSocket: Cuttable };
  }

  async start() {
    const storage = this.#database ? sqliteStorage(nodeSqlite(this.#database)) : memoryStorage(this.#entries);
    this.client = await Client.open({ ...this.#options, storage });
    this.lists = [listView(this.client), listView(this.client, { archived: true })];
    this.#unwatch = this.lists.map(watch);
    this.client.start();
    return this;
  }

  async stop() {
    this.close();
    for (const unwatch of this.#unwatch) unwatch();
    await this.client.stop();
  }

  /** Restarts the app. A key-value storage keeps only completed writes, so its cache may be stale. */
  async restart() {
    const id = this.chat?.id;
    this.close();
    await setImmediate();
    const written = new Map(this.#entries);
    await this.stop();
    this.#entries = written;
    await this.start();
    if (id) this.open(id);
  }

  setOffline(isOffline) {
    this.isOffline = isOffline;
    if (isOffline) for (const socket of this.#sockets) socket.terminate();
    else this.client.network(true);
  }

  composerOf(id, thread) {
    return composerView(this.client, id, { thread });
  }

  open(id) {
    this.close();
    const [messages, composer] = [messagesView(this.client, id, { threads: "inline" }), this.composerOf(id)];
    const ends = [showing(this.client, id), watch(messages), watch(composer)];
    return (this.chat = { id, messages, composer, close: () => ends.forEach((end) => end()) });
  }

  close() {
    this.chat?.close();
    this.chat = null;
  }

  get conversation() {
    return this.client.conversation(this.chat.id);
  }

  get rows() {
    return this.chat.messages.getSnapshot().items.filter((row) => row.type === "message" || row.type === "line");
  }

  get list() {
    return this.lists.flatMap((view) => view.getSnapshot().items);
  }

  /** Whether the device is caught up, and has nothing left to send. */
  get isAtRest() {
    const { client } = this;
    const isWaiting = client.list().some((it) => it.exists && it.keeping);
    return client.isCaughtUp && !isWaiting && client.unsent.every((it) => it.state === "failed");
  }
}
