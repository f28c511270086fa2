// Apps with a screen, each with a clock of its own. A row is `{ seq, text, isRead, unreadableBy }`, without a text if it cannot be read.

import { AsyncLocalStorage } from "node:async_hooks";

import { Client, memoryStorage } from "../../../../../../client/typescript/src/index.js";
import * as views from "../../../../../../client/typescript/src/views/index.js";
import { Encryption } from "../../../../../../client/web-encryption/src/index.js";
import { Profile } from "../../../../../../client/web-encryption/tests/support/store.mjs";
import { eventually } from "../eventually.mjs";
import { WebSocket, wasm } from "../javascript-device.mjs";
import { RustDevice } from "../rust-device.mjs";

const [aheadMs, now] = [new AsyncLocalStorage(), Date.now];
Date.now = () => now() + (aheadMs.getStore() ?? 0);

class BrowserApp {
  profile = new Profile();
  entries = new Map();
  areKeysDown = false;

  constructor(account) {
    this.account = account;
  }

  async open() {
    const { url, userId, token, secret, encrypts } = this.account;
    const unavailable = () => Response.json({ code: "unavailable", retryable: true }, { status: 503 });
    const keys = { userId, wasm, recoverySecret: secret && (() => secret), store: this.profile.tab() };
    keys.fetch = async (...request) => (this.areKeysDown ? unavailable() : fetch(...request));
    const encryption = encrypts ? await Encryption.open(keys) : undefined;
    const options = { url, userId, token: () => token, platform: "web", version: "1.0", previews: true };
    const client = await Client.open({ ...options, storage: memoryStorage(this.entries), encryption, WebSocket });
    Object.assign(this, { client, encryption });
    client.start();
    await eventually("the list", () => client.isCaughtUp);
    if (this.areKeysDown || this.profile.writeError) return;
    await encryption?.published();
    if (encryption && secret) await eventually("the backup", async () => (await encryption.notInBackup()) !== null);
  }

  async close() {
    await this.client.background({ timeoutMs: 1_000 });
    await this.client.stop();
    this.encryption?.close();
  }

  async signOut() {
    await this.client.signOutAndWipe();
    this.encryption?.close();
  }

  /** `keys` fails the requests for keys, and `disk` every write of them. */
  setFault(fault) {
    this.areKeysDown = fault === "keys";
    this.profile.writeError = fault === "disk" ? new Error("the disk is full") : null;
  }

  rows(id) {
    const conversation = this.client.conversation(id);
    if (!conversation) return [];
    if (this.client.shown !== conversation) {
      this.client.show(conversation);
      this.view = views.messagesView(this.client, id);
    }
    this.drawn = this.view.getSnapshot().items.filter((it) => it.type === "message" && it.event);
    return this.drawn.map(({ event: { seq }, text, progress, unreadableBy = [] }) => ({
      seq,
      text,
      unreadableBy,
      isRead: progress === "read",
    }));
  }

  /** The rows from `first` to `last` of the last drawing are on screen. Returns them. */
  see(id, first, last) {
    const isOnScreen = ({ seq }) => first <= seq && seq <= last;
    const rows = this.rows(id);
    this.view.see(
      this.drawn.filter((it) => isOnScreen(it.event)),
      { isAtEnd: last >= rows.at(-1)?.seq },
    );
    return rows.filter(isOnScreen);
  }

  loadOlder = () => this.view?.loadOlder();
  markAsRead = (id) => views.markAsRead(this.client, this.client.conversation(id));
  send = ({ id }, text) => this.client.send(this.client.conversation(id), text);
  createBackup = () => this.encryption.createBackup();
  restore = (key) => this.encryption.restoreBackup(key);
}

class NativeApp extends RustDevice {
  async open() {
    await super.open();
    const { secret } = this.account;
    if (secret) await this.call("supply_secret", secret.toString("hex"));
  }

  async signOut() {
    await this.call("finish_backup", 5_000);
    await super.signOut();
  }

  rows = async (id) => (await this.events(id)).filter((it) => it.isMessage).sort((a, b) => a.seq - b.seq);

  /** A key can arrive during the call, so the rows are read after it. */
  async see(id, first, last) {
    await this.call("see_range", id, first, last);
    return (await this.rows(id)).filter(({ seq }) => first <= seq && seq <= last);
  }

  loadOlder = (id) => this.call("load_older", id);
}

/** `kind` is `rust`, `javascript`, or `keyless`: a browser without encryption. */
export function appOf(kind, account) {
  if (kind === "rust") return new NativeApp({ ...account, alwaysEncrypts: false });
  const app = new BrowserApp({ ...account, encrypts: kind !== "keyless" });
  const onItsClock =
    (name) =>
    (...values) =>
      aheadMs.run(account.aheadMs, () => app[name](...values));
  return new Proxy(app, { get: (_, name) => app[name] && onItsClock(name) });
}
