// The users, devices and conversations of one seed, and what has happened to them.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";

import { directConversationId, newUlid } from "../../../../../client/typescript/src/index.js";
import { clock } from "./clock.mjs";
import { eventually } from "./eventually.mjs";
import { JavaScriptDevice } from "./javascript-device.mjs";
import { RustDevice, stopHosts } from "./rust-device.mjs";

const { TERTULIA_URL: CLUSTER } = process.env;
const NAMES = ["ana", "bea", "caro", "dani"];
const DAY_MS = 24 * 60 * 60_000;

const APPS = {
  javascript: (account) => new JavaScriptDevice(account),
  rust: (account) => new RustDevice(account),
};

/** Calls the cluster's REST API. */
export async function rest({ token }, method, path, body) {
  const headers = { "content-type": "application/json", ...(token && { authorization: `Bearer ${token}` }) };
  const response = await fetch(`${CLUSTER}/v1/${path}`, { method, headers, body: JSON.stringify(body) });
  const text = await response.text();
  assert.ok(response.ok, `${method} ${path}: ${text}`);
  return text && JSON.parse(text);
}

export class World {
  /** Where the devices connect. */
  url = CLUSTER;
  /** A line for each step. */
  story = [];
  users = [];
  /** `state` is `open`, `closed`, `broken`, `signed_out` or `removed`. `since` is the step that installed it. */
  devices = [];
  /** `from` is a device, `to` the users who were members, and `at` the step that sent it. */
  messages = [];
  /** `members` maps each user to the `seq` at which they joined. */
  group = { id: newUlid(), name: "the group", members: new Map(), lastSeq: 1 };
  /** The step after which the devices' cached lists last expired. */
  expiredAt = 0;
  /** Runs when the seed ends. */
  cleanUps = [];
  #kinds;
  #state;

  constructor(seed, kinds) {
    this.#state = seed;
    this.#kinds = kinds;
  }

  /** The Mulberry32 random number generator. */
  random(below) {
    this.#state = (this.#state + 0x6d2b79f5) | 0;
    let bits = Math.imul(this.#state ^ (this.#state >>> 15), 1 | this.#state);
    bits = (bits + Math.imul(bits ^ (bits >>> 7), 61 | bits)) ^ bits;
    return ((bits ^ (bits >>> 14)) >>> 0) % below;
  }

  pick(items) {
    return items[this.random(items.length || 1)];
  }

  /** Adds a step to the story, and returns its number. */
  tell(line) {
    return this.story.push(line);
  }

  /** Three or four users, who are all in the group. */
  async populate() {
    const suffix = randomBytes(5).toString("hex");
    for (const name of NAMES.slice(0, 3 + this.random(2))) {
      const { user, token } = await rest({}, "POST", "dev/login", { name: name + suffix });
      this.users.push({ name, id: user.user_id, token });
    }
    const [owner, ...others] = this.users;
    const group = { conversation_id: this.group.id, name: "all", user_ids: others.map((it) => it.id) };
    // No other user can add back a member who has left, so they return by joining.
    const settings = { encryption_on: true, open: true };
    await rest(owner, "POST", "conversations", { ...group, settings, temp_id: newUlid() });
    for (const user of this.users) this.group.members.set(user, 1);
  }

  direct(one, other) {
    const members = new Map([one, other].map((user) => [user, 0]));
    return { id: directConversationId(one.id, other.id), name: `the chat with ${other.name}`, peer: other.id, members };
  }

  /** The devices that can still be used, of all users or of one. */
  working(user) {
    return this.devices.filter((it) => ["open", "closed"].includes(it.state) && it.user === (user ?? it.user));
  }

  /** The user's devices that the server lists. */
  listed(user) {
    return this.devices.filter((it) => it.user === user && !["signed_out", "removed"].includes(it.state));
  }

  async install(user, kind = this.pick(this.#kinds)) {
    const name = `${user.name}-${this.devices.length + 1} (${kind})`;
    const app = APPS[kind]({ url: this.url, userId: user.id, token: user.token });
    const device = { name, user, kind, app, state: "closed", since: this.tell(`${name} is installed`) };
    this.devices.push(device);
    return this.open(device);
  }

  async open(device) {
    if (device.state === "open") return device;
    device.state = "open";
    device.id = await device.app.open();
    return device;
  }

  async close(device, state = "closed") {
    if (device.state === "open") await device.app.close();
    device.state = state;
  }

  async closeAll() {
    for (const device of this.working()) await this.close(device);
  }

  /** Closes all apps, and advances the devices' clock. */
  async passDays(days) {
    await this.closeAll();
    await stopHosts();
    clock.aheadMs += days * DAY_MS;
    this.expiredAt = this.tell(`${days} days pass`);
  }

  /** Resolves with the message once its sender sees it as sent. */
  async send(device, conversation) {
    const { app } = await this.open(device);
    const find = async (isIt) => (await app.events(conversation.id)).find(isIt);
    if (!conversation.peer) await eventually("the group's members", () => find((it) => it.seq >= conversation.lastSeq));
    const text = `m${this.messages.length + 1}`;
    const at = this.tell(`${device.name} sends ${text} in ${conversation.name}`);
    await app.send(conversation, text);
    const { seq } = await eventually(`${text} to be sent`, () => find((it) => it.text === text));
    const message = { text, seq, at, conversation, from: device, to: [...conversation.members.keys()] };
    this.messages.push(message);
    return message;
  }

  /** Waits until a device has taken the key messages that wait for it. */
  async drain(device) {
    await this.open(device);
    const isEmpty = async () => (await rest(device.user, "GET", `keys/messages/${device.id}`)).messages.length === 0;
    await eventually(`${device.name} to fetch its keys`, isEmpty);
  }

  /** Whether the user can still fetch a message. */
  canFetch(user, { conversation, seq }) {
    return conversation.members.get(user) < seq;
  }

  /** Waits until a device has the message, and returns it as the device shows it. */
  shown(device, { conversation, seq, text }) {
    const find = async () => (await device.app.events(conversation.id)).find((it) => it.seq === seq);
    return eventually(`${device.name} to fetch ${text}`, find);
  }

  async end() {
    await this.closeAll();
    for (const cleanUp of this.cleanUps) await cleanUp();
  }
}
