// A device with the TypeScript client and the web's encryption. Its storage outlasts `close`.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

import { Client, memoryStorage } from "../../../../../client/typescript/src/index.js";
import { Encryption } from "../../../../../client/web-encryption/src/index.js";
import { Profile } from "../../../../../client/web-encryption/tests/support/store.mjs";
import { eventually } from "./eventually.mjs";

const inRepository = (path) => new URL(`../../../../../${path}`, import.meta.url);
export const { WebSocket } = createRequire(inRepository("client/typescript/package.json"))("ws");

export const wasm = await WebAssembly.compile(readFileSync(inRepository("web/elements/vendor/vodozemac.wasm")));

export class JavaScriptDevice {
  #account;
  #profile = new Profile();
  #entries = new Map();
  #client;
  #encryption;

  constructor(account) {
    this.#account = account;
  }

  /** Resolves with the device's id once it is published. */
  async open() {
    const { url, userId, token } = this.#account;
    const encryption = await Encryption.open({ userId, alwaysEncrypt: true, wasm, store: this.#profile.tab() });
    const storage = memoryStorage(this.#entries);
    const options = { url, userId, token: () => token, platform: "web", version: "1.0" };
    const client = await Client.open({ ...options, storage, encryption, WebSocket });
    [this.#client, this.#encryption] = [client, encryption];
    client.start();
    await eventually("a connection", () => client.state === "online");
    await encryption.published();
    return encryption.deviceId;
  }

  async close() {
    await this.#client.stop();
    this.#encryption.close();
  }

  /** What a sign-out does to its keys. The token stays valid, because the user's other devices have it too. */
  async signOut() {
    await this.#encryption.devices.forget(this.#encryption.deviceId);
    await this.close();
  }

  /** Shows a conversation, and returns its events: `{ seq, text, unreadableBy }`. */
  events(id) {
    const conversation = this.#client.conversation(id);
    if (!conversation) return [];
    if (this.#client.shown !== conversation) this.#client.show(conversation);
    return conversation.log.events.map((event) => ({
      seq: event.seq,
      text: this.#encryption.read(event).text,
      unreadableBy: this.#encryption.unreadableBy(event),
    }));
  }

  async send({ id, peer }, text) {
    await this.#client.send(peer ? this.#client.direct(peer) : this.#client.conversation(id), text);
  }

  markAsRead = (id) => this.#client.reading.markAll(this.#client.conversation(id));
  setBlocked = (user, isBlocked) => this.#client.setBlocked(user, isBlocked);
  createBackup = () => this.#encryption.createBackup();
  restore = (key) => this.#encryption.restoreBackup(key);
  replacement = async () => (await this.#encryption.backupReplacement())?.id;
  acceptReplacement = (id) => this.#encryption.acceptReplacement(id);
  notInBackup = () => this.#encryption.notInBackup();
  pauseBackup = () => this.#encryption.pauseBackup();
  remove = (device) => this.#encryption.devices.forget(device);
  safetyNumber = (user) => this.#encryption.devices.safetyNumber(user);
  verify = (user, number) => this.#encryption.devices.verify(user, number);
  verification = (user) => this.#encryption.devices.verification(user);
  setVerifiedOnly = () => this.#encryption.devices.setVerifiedOnly(true);
}
