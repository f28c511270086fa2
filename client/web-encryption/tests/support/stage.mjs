// Real clients with real encryption, around a server that a test can make lie. The sockets are those of the TypeScript
// client's test server; the API for keys and files is a function in place of `fetch`.

import { readFileSync } from "node:fs";

import { directConversationId, newUlid } from "tertulia-client";
import { files } from "tertulia-client/files";

import { Server } from "../../../typescript/tests/support/server.mjs";
import { isRecovery, recoveryDeviceId } from "../../src/crypto/recovery.js";
import { Encryption } from "../../src/index.js";
import { SMALL_MEMBERS_MAX } from "../../src/rules/devices.js";
import { Profile } from "./store.mjs";

export const wasm = await WebAssembly.compile(readFileSync(new URL("../../dist/vodozemac.wasm", import.meta.url)));

/** Waits until the check gives something, and returns that. */
export async function eventually(what, check) {
  const giveUpMs = performance.now() + Number(process.env.TERTULIA_DEADLINE_MS ?? 60_000);
  for (;;) {
    const found = await check();
    if (found) return found;
    if (performance.now() > giveUpMs) throw new Error(`not in time: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

class App {
  /** What the encryption has emitted, as `[name, value]`. */
  told = [];

  constructor(fields) {
    Object.assign(this, fields, { id: fields.encryption.deviceId, devices: fields.encryption.devices });
    for (const name of ["devices", "unverified", "removed", "backup", "error"]) {
      this.encryption.on(name, (value) => this.told.push([name, value]));
    }
    this.encryption.on("waiting", (_, reason) => this.told.push(["waiting", reason.message]));
  }

  wasTold(name, value) {
    return this.told.some((it) => it[0] === name && it[1] === value);
  }

  with(other) {
    return this.client.direct(other.user);
  }

  /** Resolves with the event once it is acknowledged, or rejects with the reason. */
  outcome(item) {
    return new Promise((resolve, reject) => {
      this.client.on("acked", (acked, event) => acked === item && resolve(event));
      this.client.on("failed", (failed) => failed === item && reject(item.reason));
    });
  }

  /** `to` is an app, or the id of a group. */
  async say(to, content) {
    const conversation =
      to instanceof App ? this.with(to) : await eventually("the group", () => this.client.conversation(to));
    return this.outcome(await this.client.send(conversation, content));
  }

  /** The text, or the state if there is none. */
  async read(event) {
    const { state, text } = await this.encryption.decrypt(event);
    return state === "decrypted" ? text : state;
  }

  /** For an app whose storage no longer responds. */
  abandon() {
    const stop = this.client.stop.bind(this.client);
    this.client.stop = async () => {};
    stop().catch(() => {});
    this.encryption.close();
  }

  async close() {
    await this.client.stop();
    this.encryption.close();
  }
}

export class Stage {
  server = new Server();
  /** Device id → the user, its public keys and its queue. */
  devices = new Map();
  backups = new Map();
  bucket = new Map();
  /** `(route, answer, user)` may return another answer, or a `Response`. */
  lie = () => undefined;
  /** Whether a request to this route fails, and has no effect. */
  refuse = () => false;
  /** Whether a device message is accepted and then dropped. */
  isWithheld = () => false;
  /** All device messages that were sent, with `sender_id`. */
  letters = [];
  /** The bodies of all requests to the API. */
  requests = [];
  #position = 0;
  #apps = [];

  static async open(t) {
    const stage = new Stage();
    stage.server.intercept = (type, data, session) => stage.#command(type, data, session);
    await stage.server.listen();
    stage.t = t;
    t.after(async () => {
      await Promise.all(stage.#apps.map((app) => app.close()));
      stage.server.stop();
    });
    return stage;
  }

  /** A tab of a browser profile, online and published. */
  async app(
    user,
    { profile = new Profile(), storage, folder, open = (it) => Encryption.open(it), isStarted = true, ...options } = {},
  ) {
    const fetch = async (url, init) => this.#fetch(new URL(url), init);
    const encryption = await open({
      userId: user,
      alwaysEncrypt: true,
      wasm,
      store: profile.tab(),
      fetch,
      ...options,
    });
    const client = await this.server.client(this.t, user, {
      encryption,
      storage,
      fetch,
      files: folder && this.#filesIn(folder),
    });
    const app = new App({ user, profile, encryption, client });
    this.#apps.push(app);
    if (!isStarted) return app;
    client.start();
    await eventually("online", () => client.state === "online");
    await encryption.published();
    return app;
  }

  /** The option `files`, over a map from names to bytes. */
  #filesIn(folder) {
    const store = {
      keep: async (name, bytes) => folder.set(name, Uint8Array.from(bytes)).get(name).length,
      read: async (name) => folder.get(name),
      list: async () => [...folder.keys()],
      uri: async (name) => (folder.has(name) ? name : null),
      remove: async (name) => void folder.delete(name),
      upload: async (name, { url }) => this.bucket.set(new URL(url).pathname, folder.get(name)) && 200,
      download: async (name, { url }) => folder.set(name, this.bucket.get(new URL(url).pathname)) && 200,
    };
    return files({ store });
  }

  /** The id of a new group. */
  group(...users) {
    const group = Object.assign(this.server.conversation(newUlid(), users), { isGroup: true });
    this.server.commit(group, users[0], {
      kind: "created",
      members: users.map((user_id) => ({ user_id, role: "member" })),
    });
    return group.id;
  }

  /** With so many others, who have no devices, that lists of devices are cached. */
  largeGroup(...users) {
    return this.group(...users, ...Array.from({ length: SMALL_MEMBERS_MAX }, (_, place) => `other${place}`));
  }

  /** `kind` is `joined` or `left`. */
  change(id, kind, user) {
    const group = this.server.conversations.get(id);
    group.members = kind === "joined" ? [...group.members, user] : group.members.filter((it) => it !== user);
    if (kind === "joined") group.joined.set(user, group.events.length + 1);
    this.server.commit(group, group.members[0], { kind, members: [{ user_id: user, role: "member" }] });
  }

  direct(one, other) {
    return this.server.conversation(directConversationId(one.user, other.user), [one.user, other.user]);
  }

  /** Deletes a message in its sender's name. */
  delete({ conversation_id, sender_id, id, seq }) {
    const fields = { kind: "delete", message_id: id, message_seq: seq };
    this.server.commit(this.server.conversations.get(conversation_id), sender_id, fields);
  }

  deliver(letter) {
    const device = this.devices.get(letter.device_id);
    device.queue.push({ ...letter, position: ++this.#position });
    this.server.push(device.user_id, "keys:waiting", { device_id: letter.device_id });
  }

  #command(type, data, session) {
    if (type !== "conversation:members") return undefined;
    const { members, joined } = this.server.conversations.get(data.conversation_id);
    const listed = members.map((user_id) => ({ user_id, role: "member", joined_seq: joined.get(user_id) ?? 1 }));
    return { reply: ["conversation:members", { members: listed, has_more: false }] };
  }

  async #fetch(url, { method, headers, body }) {
    if (url.protocol === "bucket:") {
      if (method === "PUT") this.bucket.set(url.pathname, body);
      return new Response(method === "GET" ? this.bucket.get(url.pathname) : null);
    }
    this.requests.push(body);
    const user = headers.authorization.slice("Bearer ".length);
    const [, id] = /\/([0-9A-Z]{26})/.exec(url.pathname) ?? [];
    const route = `${method} ${url.pathname.slice("/v1/".length).replace(/\/([0-9A-Z]{26}|\d+)\b/g, "/*")}`;
    if (this.refuse(route)) return new Response(null, { status: 503 });
    const honest = (await this.#routes[route]({ user, id, url, data: body && JSON.parse(body) })) ?? {};
    const answer = this.lie(route, structuredClone(honest), user) ?? honest;
    return answer instanceof Response ? answer : Response.json(answer, { status: answer.code ? 400 : 200 });
  }

  #closed(user) {
    return { closed_recovery_id: [...this.devices].findLast(([, it]) => it.isClosed && it.user_id === user)?.[0] };
  }

  #isOtherHeader(user, expected) {
    return expected !== undefined && expected !== (this.backups.get(user)?.body ?? "");
  }

  /** The recovery device that is listed for a user, with its `id`. */
  recoveryOf(user) {
    const found = [...this.devices].find(([id, it]) => isRecovery(id) && it.isListed && it.user_id === user);
    return found && Object.assign(found[1], { id: found[0] });
  }

  #routes = {
    "PUT keys/devices/*": ({ user, id, data: { one_time_keys, fallback_key, ...keys } }) => {
      if (!this.devices.has(id)) this.devices.set(id, { user_id: user, keys, oneTime: [], queue: [], isListed: true });
      const device = this.devices.get(id);
      if (!device.isListed || device.keys.identity_key !== keys.identity_key) return { code: "conflict" };
      device.fallback = fallback_key ?? device.fallback;
      return { one_time_keys: device.oneTime.push(...one_time_keys) };
    },
    "GET keys/devices": () => ({ devices: [] }),
    "DELETE keys/devices/*": ({ id }) => void (this.devices.get(id).isListed = false),
    "POST session/sign_out": () => ({ current: true }),
    "POST keys/query": ({ data }) => {
      const listed = [...this.devices].filter(
        ([id, it]) => it.isListed && data.user_ids.includes(it.user_id) && (data.recovery || !isRecovery(id)),
      );
      return {
        devices: listed.map(([device_id, { user_id, keys }]) => ({
          user_id,
          device_id,
          ...keys,
          ...this.#closed(user_id),
        })),
      };
    },
    "POST keys/device-ids": ({ data }) => {
      const idsOf = (user) => [...this.devices].flatMap(([id, it]) => (it.isListed && it.user_id === user ? id : []));
      const users = data.user_ids.map((user_id) => ({ user_id, device_ids: idsOf(user_id), ...this.#closed(user_id) }));
      return { users: users.filter((it) => it.device_ids.length > 0) };
    },
    "POST keys/claim": ({ data }) => ({
      keys: data.devices.map((address) => {
        const { oneTime, fallback } = this.devices.get(address.device_id);
        return { ...address, fallback: oneTime.length === 0, ...(oneTime.shift() ?? fallback) };
      }),
    }),
    "POST keys/messages": ({ user, data }) => {
      const isClosed = (letter) => this.devices.get(letter.device_id)?.isClosed;
      for (const letter of data.messages.filter((it) => !isClosed(it)).map((it) => ({ ...it, sender_id: user }))) {
        this.letters.push(letter);
        if (!this.isWithheld(letter)) this.deliver(letter);
      }
      return { results: data.messages.map((it) => ({ id: it.id, status: isClosed(it) ? "not_found" : "ok" })) };
    },
    "GET keys/messages/*": ({ id, url }) => {
      const device = this.devices.get(id);
      if (isRecovery(id) && !device?.isListed && !device?.isClosed) return { code: "not_found" };
      return {
        messages: device.queue.filter((it) => it.position > Number(url.searchParams.get("after"))),
        has_more: false,
      };
    },
    "DELETE keys/messages/*": ({ id, url }) => {
      const device = this.devices.get(id);
      device.queue = device.queue.filter((it) => it.position > Number(url.searchParams.get("up_to")));
    },
    "GET keys/backup": ({ user }) =>
      this.backups.has(user) ? { body: this.backups.get(user).body } : { code: "not_found" },
    "PUT keys/backup": async ({ user, data: { body, if_header, keeps_queue } }) => {
      if (this.#isOtherHeader(user, if_header)) return { code: "conflict" };
      const old = this.backups.get(user);
      this.backups.set(user, { entries: old?.entries ?? new Map(), body });
      const device = old && this.devices.get(await recoveryDeviceId(old.body));
      const closed = [...this.devices.values()].filter((it) => it.isClosed && it.user_id === user && !keeps_queue);
      for (const it of closed) Object.assign(it, { isClosed: false, queue: [] });
      if (device) Object.assign(device, { isListed: false }, keeps_queue ? { isClosed: true } : { queue: [] });
    },
    "POST keys/backup/entries": ({ user, data }) => {
      if (this.#isOtherHeader(user, data.if_header)) return { code: "conflict" };
      for (const entry of data.entries) this.backups.get(user).entries.set(entry.id, entry);
    },
    "GET keys/backup/entries": ({ user, url }) => {
      const entries = [...this.backups.get(user).entries.values()].filter(
        (it) => it.id > (url.searchParams.get("after") ?? ""),
      );
      return { entries, has_more: false };
    },
    "POST attachments": () => {
      const attachment_id = newUlid();
      return { attachment_id, upload_url: `bucket:${attachment_id}`, headers: {} };
    },
    "POST attachments/*/complete": ({ id }) => {
      if (!this.bucket.has(id)) return { code: "not_found", retryable: false };
      const size_bytes = this.bucket.get(id).length;
      return { key: id, name: "encrypted", content_type: "application/vnd.tertulia.encrypted", size_bytes };
    },
    "GET conversations/*/messages/*/attachments/*": ({ id, url }) => {
      const [seq, index] = url.pathname.match(/\/\d+\b/g).map((it) => Number(it.slice(1)));
      return { url: `bucket:${this.server.conversations.get(id).events[seq - 1].attachments[index].key}` };
    },
  };
}

/** Moves the wall clock forward, for the rest of the test. */
export function clock(t) {
  const now = Date.now.bind(Date);
  let aheadMs = 0;
  t.mock.method(Date, "now", () => now() + aheadMs);
  return (ms) => (aheadMs += ms);
}

/** Two devices of one user sign each other. */
export async function approve(one, other) {
  const [number, same] = await Promise.all([one.devices.deviceNumber(other.id), other.devices.deviceNumber(one.id)]);
  await Promise.all([one.devices.approve(other.id, same), other.devices.approve(one.id, number)]);
}

export async function verify(one, other) {
  await one.devices.of(other.user);
  await one.devices.verify(other.user, await other.devices.safetyNumber(one.user));
}
