// What must survive: the end of the process at any moment, a storage that fails or is full, a start without a network.

import assert from "node:assert/strict";
import { test } from "node:test";

import { asyncStorage, directConversationId, memoryStorage, webStorage } from "../src/index.js";
import { ANA, BRUNO, ME } from "./support/events.mjs";
import { Server, isOnline, textsOf, until } from "./support/server.mjs";
import { localStorageLike } from "./support/storage.mjs";

const ID = directConversationId(ANA, BRUNO);
const NOWHERE = "http://127.0.0.1:1";

async function serverOf(t) {
  const server = await new Server().listen();
  t.after(() => server.stop());
  return server;
}

async function started(t, server, user, options) {
  const client = await server.client(t, user, options);
  client.start();
  await isOnline(client);
  return client;
}

/** A storage that is over after so many writes, with the process. */
function mortalStorage(entries, writes) {
  const { get, set, remove, keys } = memoryStorage(entries);
  const storage = { get, keys, isDead: false, writes: 0, bury: () => {}, died: null };
  let die;
  storage.died = new Promise((resolve) => (die = resolve));
  // Buried, so that the test need not wait for what nobody answers.
  const never = new Promise((_, reject) => (storage.bury = () => reject(new Error("dead"))));
  never.catch(() => {});
  const write = (operation) => {
    if (storage.isDead || storage.writes === writes) {
      storage.isDead = true;
      die();
      return never;
    }
    storage.writes++;
    return operation();
  };
  storage.set = (key, value) => write(() => set(key, value));
  storage.remove = (key) => write(() => remove(key));
  return storage;
}

test("whichever write is the last of the process, what was confirmed is sent, once and in order", async (t) => {
  const server = await serverOf(t);
  let writesOfWhole = Infinity;
  for (let last = 0; last <= writesOfWhole; last++) {
    server.conversations.clear();
    server.mailboxes.clear();
    server.write(BRUNO, ANA, "hello");
    const entries = new Map();
    const storage = mortalStorage(entries, last === 0 ? Infinity : last - 1);
    const client = await server.client(t, ANA, { storage });
    const confirmed = [];
    const send = async (text) => {
      await client.send(client.direct(BRUNO), text);
      confirmed.push(text);
    };
    void send("one");
    void send("two");
    client.show(client.direct(BRUNO));
    client.start();
    await until("it is online or ends", () => storage.isDead || client.state === "online");
    void send("three");
    await until("it ends", () => {
      const isWhole = textsOf(client, ID).length === 4 && client.outgoing(client.direct(BRUNO)).length === 0;
      return storage.isDead || isWhole;
    });
    // Where the storage has ended, the process has: nothing more that it would have done happens.
    const ended = client.stop();
    await Promise.race([ended, storage.died]);
    if (last === 0) writesOfWhole = storage.writes + 1;
    storage.isDead = true;
    const sure = [...confirmed];
    storage.bury();
    await ended;

    const again = await started(t, server, ANA, { storage: memoryStorage(entries) });
    again.show(again.direct(BRUNO));
    await again.send(again.direct(BRUNO), "last");
    const rightOrder = ["hello", "one", "two", "three", "last"];
    await until("all is there", () => {
      const [first, newest] = [textsOf(again, ID).at(0), textsOf(again, ID).at(-1)];
      return first === "hello" && newest === "last" && again.outgoing(again.direct(BRUNO)).length === 0;
    });
    const texts = server.conversations.get(ID).events.map((event) => event.content);
    const where = `the process ended after ${last - 1} writes: ${texts}`;
    assert.deepEqual(texts, rightOrder.filter((text) => texts.includes(text)), where);
    for (const text of sure) assert.ok(texts.includes(text), where);
    assert.deepEqual(textsOf(again, ID), texts, where);
    await again.stop();
    const keys = [...entries.keys()].filter((key) => key.includes("outbox"));
    assert.deepEqual(keys, [], where);
  }
  assert.ok(writesOfWhole > 8, `${writesOfWhole} writes`);
});

test("a start without a network shows the last state; with one it asks for what has changed since", async (t) => {
  const server = await serverOf(t);
  const entries = new Map();
  for (const text of ["1", "2"]) server.write(BRUNO, ANA, text);
  const first = await started(t, server, ANA, { storage: memoryStorage(entries) });
  await until("they are there", () => textsOf(first, ID).length === 2);
  first.show(first.conversation(ID));
  first.markRead();
  await first.stop();

  const offline = await server.client(t, ANA, { storage: memoryStorage(entries), url: NOWHERE });
  offline.start();
  assert.deepEqual(textsOf(offline, ID), ["1", "2"]);
  assert.equal(offline.unreadTotal, 0);
  assert.equal(offline.list()[0].peerId, BRUNO);
  await offline.send(offline.direct(BRUNO), "3");
  assert.deepEqual(
    offline.timeline(offline.conversation(ID)).flatMap((item) => (item.type === "message" ? [item.text, item.state] : [])),
    ["1", "sent", "2", "sent", "3", "pending"],
  );
  await offline.stop();

  server.write(BRUNO, ANA, "while away");
  server.heard.length = 0;
  const again = await started(t, server, ANA, { storage: memoryStorage(entries) });
  await until("all is there", () => textsOf(again, ID).join() === "1,2,while away,3");
  assert.equal(server.heardOf("hello")[0].data.rev, 2);
  assert.equal(server.heardOf("sync")[0].data.rev, 2);
  const firstSeqOf = ({ data }) => (data.before_seq ? data.before_seq - data.limit : data.after_seq + 1);
  assert.ok(server.heardOf("history").every((it) => firstSeqOf(it) > 2), "what is held is not fetched again");
});

test("a conversation is read up to a message, or to its end", async (t) => {
  const server = await serverOf(t);
  for (const text of ["1", "2", "3"]) server.write(BRUNO, ANA, text);
  const ana = await started(t, server, ANA, {});
  await until("they are there", () => textsOf(ana, ID).length === 3);
  ana.show(ana.conversation(ID));
  ana.markRead(ana.shown.log.events[0]);
  assert.equal(ana.shown.unread, 2);
  await until("it is told", () => server.heardOf("dm:read")[0]?.data.seq === 1);
  ana.markRead({ type: "click" });
  assert.equal(ana.shown.unread, 0);
});

test("what was seen and could not be told any more is told by the next start", async (t) => {
  const server = await serverOf(t);
  const entries = new Map();
  server.write(BRUNO, ANA, "1");
  const first = await started(t, server, ANA, { storage: memoryStorage(entries) });
  await until("it is there", () => textsOf(first, ID).length === 1);
  first.show(first.conversation(ID));
  server.intercept = (type) => (type === "dm:read" ? null : undefined);
  first.markRead();
  await first.stop();
  server.intercept = () => undefined;
  server.heard.length = 0;
  await started(t, server, ANA, { storage: memoryStorage(entries) });
  await until("it is told", () => server.heardOf("dm:read").length === 1);
});

test("who answers has read what came before, also where the answer was written without a network", async (t) => {
  const server = await serverOf(t);
  const entries = new Map();
  const offline = await server.client(t, ANA, { storage: memoryStorage(entries), url: NOWHERE });
  offline.start();
  await offline.send(offline.direct(BRUNO), "written without a network");
  await offline.stop();
  server.write(BRUNO, ANA, "came first");
  await started(t, server, ANA, { storage: memoryStorage(entries) });
  await until("the sender hears of it", () => server.heardOf("dm:read").some(({ data }) => data.seq === 2));
});

test("a rev that the server does not know, or another event in the place of one, means another life: begin anew", async (t) => {
  for (const sameLength of [false, true]) {
    const server = await serverOf(t);
    const entries = new Map();
    server.write(BRUNO, ANA, "old");
    server.write(ME, ANA, "gone");
    const first = await started(t, server, ANA, { storage: memoryStorage(entries) });
    await until("both are there", () => first.list().every((it) => it.log.last) && first.list().length === 2);
    await first.stop();
    server.conversations.clear();
    server.mailboxes.clear();
    server.write(BRUNO, ANA, "new");
    if (sameLength) for (let i = 0; i < 2; i++) server.mailbox(ANA).rows.set(ID, ++server.mailbox(ANA).rev);
    const again = await started(t, server, ANA, { storage: memoryStorage(entries) });
    await until("it is new", () => textsOf(again, ID).join() === "new" && again.list().length === 1);
    await again.stop();
    const offline = await server.client(t, ANA, { storage: memoryStorage(entries), url: NOWHERE });
    assert.deepEqual([textsOf(offline, ID), offline.list().length], [["new"], 1]);
  }
});

test("a storage that takes nothing costs the safety, not the message", async (t) => {
  const server = await serverOf(t);
  const broken = { ...memoryStorage(), set: async () => Promise.reject(new Error("no space")) };
  const told = [];
  const client = await server.client(t, ANA, { storage: broken });
  client.on("storage", (error) => told.push(error));
  await client.send(client.direct(BRUNO), "hola");
  assert.ok(told[0].message.includes("no space"), String(told[0]));
  client.start();
  await until("it is sent", () => textsOf(client, ID).join() === "hola");
});

test("an outbox that cannot be read is not taken for an empty one", async (t) => {
  const server = await serverOf(t);
  const broken = { ...memoryStorage(), keys: async () => Promise.reject(new Error("locked")) };
  await assert.rejects(server.client(t, ANA, { storage: broken }), { name: "StorageError" });
});

test("rows that could not be kept keep the rev back, and a full storage makes room for messages", async (t) => {
  const server = await serverOf(t);
  const entries = new Map();
  const limit = { bytes: Infinity };
  const storage = memoryStorage(entries);
  const full = {
    ...storage,
    set: async (key, value) => {
      const others = [...entries].filter(([it]) => it !== key);
      const bytes = others.reduce((sum, [it, text]) => sum + it.length + text.length, key.length + value.length);
      if (bytes > limit.bytes) throw new Error("full");
      return storage.set(key, value);
    },
  };
  for (let i = 0; i < 50; i++) server.write(BRUNO, ANA, `text ${i}`);
  const first = await started(t, server, ANA, { storage: full });
  first.show(first.direct(BRUNO));
  await until("they are there", () => textsOf(first, ID).length === 50);
  await first.background();
  const revKey = `tertulia.cache1.${ANA}.rev`;
  assert.equal(entries.get(revKey), "50");
  limit.bytes = [...entries].reduce((sum, [key, text]) => sum + key.length + text.length, 0) + 100;
  const told = [];
  first.on("storage", (error) => told.push(error));
  for (let i = 0; i < 20; i++) server.write(BRUNO, ANA, `a longer text, so that it does not fit ${i}`);
  first.online();
  await until("they are there", () => textsOf(first, ID).length === 70);
  await first.background();
  // Half as many events are kept from now on.
  await first.background();
  assert.ok(told.length > 0);
  const again = await server.client(t, ANA, { storage: full, url: NOWHERE });
  const seqs = again.conversation(ID).log.events.map((event) => event.seq);
  assert.ok(seqs.length > 0 && seqs.length <= 25, `${seqs.length} kept`);
  assert.equal(entries.get(revKey), "70", "once the row is kept");
  await again.send(again.direct(BRUNO), "there is room");
  assert.ok([...entries.keys()].some((key) => key.includes("outbox")));
});

test("a cache that cannot be understood is asked for again", async (t) => {
  const server = await serverOf(t);
  const entries = new Map();
  server.write(BRUNO, ANA, "1");
  const first = await started(t, server, ANA, { storage: memoryStorage(entries) });
  await until("it is there", () => textsOf(first, ID).length === 1);
  await first.stop();
  entries.set(`tertulia.cache1.${ANA}.${ID}`, '{"half');
  entries.set(`tertulia.outbox.${ANA}.1.x`, "null");
  server.heard.length = 0;
  const again = await started(t, server, ANA, { storage: memoryStorage(entries) });
  await until("it is there again", () => textsOf(again, ID).join() === "1");
  assert.equal(server.heardOf("sync")[0].data.rev, 0);
});

/** Storages as apps have them, over the same entries. */
const STORAGES = {
  "localStorage": (entries) => webStorage(localStorageLike(entries)),
  "AsyncStorage": (entries) => asyncStorageLike(entries),
  "AsyncStorage, wrapped": (entries) => asyncStorage(asyncStorageLike(entries)),
};

function asyncStorageLike(entries) {
  return {
    getItem: async (key) => entries.get(key) ?? null,
    setItem: async (key, value) => void entries.set(key, value),
    removeItem: async (key) => void entries.delete(key),
    getAllKeys: async () => [...entries.keys()],
  };
}

for (const [name, storageOf] of Object.entries(STORAGES)) {
  test(`what is written offline is kept in ${name}`, async (t) => {
    const server = await serverOf(t);
    const entries = new Map();
    const first = await server.client(t, ANA, { storage: storageOf(entries), url: NOWHERE });
    await first.groups.create("Libros", [BRUNO]);
    await first.send(first.direct(BRUNO), "hola");
    await first.stop();
    const again = await server.client(t, ANA, { storage: storageOf(entries) });
    assert.deepEqual(
      again.list().map(({ kind, name: it, peerId }) => it ?? peerId ?? kind).sort(),
      [BRUNO, "Libros"].sort(),
    );
  });
}

test("rows and windows may be kept elsewhere, or not at all", async (t) => {
  const server = await serverOf(t);
  server.write(BRUNO, ANA, "1");
  const [outbox, cache] = [new Map(), new Map()];
  const options = { storage: memoryStorage(outbox), cache: memoryStorage(cache) };
  const first = await started(t, server, ANA, options);
  await until("it is there", () => textsOf(first, ID).length === 1);
  await first.stop();
  assert.deepEqual([...cache.keys()].map((key) => key.split(".")[1]).sort(), ["cache1", "cache1", "features"]);
  assert.ok(![...outbox.keys()].some((key) => key.includes("cache")));
  const none = await started(t, server, ANA, { storage: memoryStorage(outbox), cache: null });
  await until("it is there", () => textsOf(none, ID).length === 1);
  await none.stop();
  assert.ok(![...outbox.keys()].some((key) => key.includes("cache")));
});

test("what is no storage is refused at once", async (t) => {
  const server = await serverOf(t);
  await assert.rejects(server.client(t, ANA, { storage: {} }), TypeError);
  await assert.rejects(server.client(t, ""), TypeError);
  await assert.rejects(server.client(t, ANA, { url: "chat.example" }), TypeError);
});

const storedTexts = (server) => server.conversations.get(ID)?.events.map((event) => event.content) ?? [];

for (const when of ["at once", "one after the other"]) {
  test(`a failed message that two windows retry ${when} is stored once`, async (t) => {
    const server = await serverOf(t);
    const shared = { storage: memoryStorage(), cache: null };
    const outgoing = (client) => client.outgoing(client.direct(BRUNO));
    const fails = (client) => until("it fails", () => outgoing(client)[0]?.state === "failed");
    const first = await started(t, server, ANA, shared);
    server.intercept = (type) => (type === "dm:send" ? { error: { code: "blocked", retryable: false } } : undefined);
    await first.send(first.direct(BRUNO), "one");
    await fails(first);
    const second = await started(t, server, ANA, shared);
    const [stale] = outgoing(second);
    if (when !== "at once") await first.retry(outgoing(first)[0]).then(() => fails(first));
    server.intercept = () => undefined;
    const retried = first.retry(outgoing(first)[0]);
    if (when !== "at once") await until("it is sent", () => outgoing(first).length === 0);
    await Promise.all([retried, second.retry(stale)]);
    await until("both are done", () => outgoing(first).length + outgoing(second).length === 0);
    assert.deepEqual(storedTexts(server), ["one"]);
  });
}

test("what a closed window left is sent by another, before what is written later", async (t) => {
  const server = await serverOf(t);
  const shared = { storage: memoryStorage(), cache: null };
  const open = await server.client(t, ANA, shared);
  const leave = async (text) => {
    const closed = await server.client(t, ANA, shared);
    const { createdAtMs } = await closed.send(closed.direct(BRUNO), text);
    await closed.stop();
    await until("the clock moves", () => Date.now() > createdAtMs);
  };
  const sent = (count) => until(`${count} are sent`, () => textsOf(open, ID).length === count);
  await leave("one");
  await open.send(open.direct(BRUNO), "two");
  open.start();
  await sent(2);
  await leave("three");
  await open.send(open.direct(BRUNO), "four");
  await sent(4);
  await leave("five");
  open.online();
  await sent(5);
  assert.deepEqual(storedTexts(server), ["one", "two", "three", "four", "five"]);
});

test("a message in the user's name leaves the others unread and their timers waiting, also after a restart", async (t) => {
  const server = await serverOf(t);
  const storage = memoryStorage();
  const stored = server.conversation(ID, [ANA, BRUNO]);
  for (const content of ["a", "b"]) server.commit(stored, BRUNO, { content, timer: { after_s: 600, from: "reading" } });
  const first = await started(t, server, ANA, { storage });
  first.show(first.direct(BRUNO));
  await until("they are here", () => textsOf(first, ID).length === 2);
  server.commit(stored, ANA, { content: "scheduled", on_behalf: true });
  await until("it is here", () => textsOf(first, ID).length === 3);
  await first.request("ping", {});
  await first.stop();
  assert.deepEqual(server.heardOf("dm:read"), []);

  const client = await server.client(t, ANA, { storage });
  const conversation = client.direct(BRUNO);
  const state = () => [conversation.unread, ...conversation.log.events.slice(0, 2).map((it) => it.waits_for_reading)];
  assert.deepEqual(state(), [2, true, true]);
  client.show(conversation);
  client.markRead(conversation.log.events[0]);
  assert.deepEqual(state(), [1, false, true]);
});
