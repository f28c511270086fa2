// Two devices of one user and a peer act at random on the cluster at TERTULIA_URL, whose rate limits must be off. At rest
// each device must show what a new one shows, apart from its own outbox, and every word that was typed must be somewhere.
//
//   node random.mjs FIRST_SEED COUNT
//
// A seed fixes the choices, but not the timing.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { Device } from "./device.mjs";
import { PEER_STEPS, USER_STEPS } from "./steps.mjs";

const url = process.env.TERTULIA_URL;
const [FIRST_SEED = 1, SEEDS = 3] = process.argv.slice(2).map(Number);
const STEPS = 120;
const DEADLINE_MS = Number(process.env.DEADLINE_MS ?? 60_000);

async function signIn() {
  const body = JSON.stringify({ name: `u${randomBytes(6).toString("hex")}` });
  const headers = { "content-type": "application/json" };
  const { user, token } = await (await fetch(`${url}/v1/dev/login`, { method: "POST", headers, body })).json();
  return { url, userId: user.user_id, token: () => token };
}

/** Waits until `check` no longer throws. */
async function eventually(check) {
  for (const giveUpMs = Date.now() + DEADLINE_MS; ; await sleep(20)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > giveUpMs) throw error;
    }
  }
}

const wordsOf = (text) => text.match(/\bw\d+x\b/g) ?? [];

class World {
  /** The words that the user has typed, and has not removed on purpose. */
  typed = new Set();
  /** Message id → its texts that the user may have deleted with it. */
  texts = new Map();
  erased = new Set();
  threads = [];
  #state;
  #count = 0;

  constructor(seed) {
    this.#state = seed;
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

  pickStep(steps) {
    return this.pick(Object.entries(steps).flatMap(([name, [weight, run]]) => Array(weight).fill({ name, run })));
  }

  newName() {
    return `name ${++this.#count}`;
  }

  newWord() {
    const word = `w${++this.#count}x`;
    this.typed.add(word);
    return word;
  }

  wrote(messageId, text = "") {
    this.texts.set(messageId, `${this.texts.get(messageId) ?? ""} ${text}`);
  }

  giveUp(text) {
    for (const word of wordsOf(text)) this.typed.delete(word);
  }
}

const contentOf = (row) =>
  row?.type === "message"
    ? { id: row.event?.id, text: row.text?.slice(0, 200), isDeleted: row.isDeleted, isEdited: row.isEdited }
    : { id: row?.event?.id };

function chatOf(device, firstSeq = 0) {
  return device.rows
    .filter((row) => row.state !== "failed" && (row.event?.seq ?? Infinity) >= firstSeq)
    .map((row) => ({
      ...contentOf(row),
      reactions: row.reactions,
      replyCount: row.replyCount,
      quoted: row.quote && { seq: row.quote.seq, text: row.quoted?.text, isDeleted: row.quoted?.isDeleted },
    }));
}

/** The device's conversation list, without the conversations in `except`. */
function listOf(device, { except = [], hasNames = false } = {}) {
  return device.list
    .filter(({ id }) => !except.includes(id))
    .map(({ id, isGroup, title, preview, unread, isPinned, isArchived, isMuted }) => ({
      ...{ id, isPinned, isArchived, isMuted },
      unread,
      title: (isGroup || hasNames) && title,
      preview: contentOf(preview),
    }));
}

/** Checks the invariants that must hold at any time, offline too. */
function checkScreen(device) {
  const { conversation, rows, chat } = device;
  const times = chat.messages.getSnapshot().items.map((row) => row.atMs);
  assert.deepEqual(times, times.toSorted(), "the chat is in the order of time");
  const preview = device.list.find(({ id }) => id === chat.id)?.preview;
  if (!conversation?.log.last || conversation.log.hasGap || rows.length === 0) return;
  assert.deepEqual(contentOf(preview), contentOf(rows.at(-1)), "the list shows the chat's last row");
}

async function play(world, devices, peer, log) {
  let [device] = devices;
  for (let count = 0; count < STEPS; count++) {
    if (world.random(6) === 0) {
      // Wait for the draft to sync: the server cannot detect concurrent drafts, and real users switch devices slowly.
      device.open(device.chat.id);
      await eventually(() =>
        assert.ok(device.isOffline || device.isAtRest, "the device that is put down comes to rest"),
      );
      await sleep(200);
      device = devices.find((it) => it !== device);
      if (!device.isOffline) await device.client.request("ping").catch(() => {});
    }
    const actor = world.random(4) === 0 ? peer : device;
    if (actor === peer) peer.open(world.pick(world.ids));
    const { name, run } = world.pickStep(actor === peer ? PEER_STEPS : USER_STEPS);
    log.push(`${actor.name}${actor.isOffline ? " (offline)" : ""} in ${world.ids.indexOf(actor.chat.id)}: ${name}`);
    await run(world, actor);
    await sleep(world.pick([0, 0, 5, 30]));
    for (const it of devices) checkScreen(it);
  }
  // Handle one device at a time, so that their drafts are not concurrent.
  for (const it of [device, ...devices, peer]) {
    it.close();
    it.setOffline(false);
    const comesToRest = () => eventually(() => assert.ok(it.isAtRest, `${it.name} comes to rest`));
    await comesToRest();
    // Text that was typed while the device lacked a conversation is saved when its composer is next shown.
    for (const id of world.ids) it.composerOf(id).subscribe(() => {})();
    await comesToRest();
    await sleep(200);
  }
}

async function loadAll(device) {
  const { messages } = device.chat;
  await eventually(async () => {
    await messages.loadOlder();
    const { hasOlder, isLoading } = messages.getSnapshot();
    assert.ok(!hasOlder && !isLoading && !device.conversation.log.hasGap, "the whole chat is loaded");
  });
}

async function checkRest(world, devices, peer, fresh) {
  const same = (what, read) =>
    eventually(() => {
      for (const it of devices) assert.deepEqual(read(it, it), read(fresh, it), `${what} of the ${it.name}`);
    });
  const failing = (device) => device.list.filter((row) => row.preview?.state === "failed").map((row) => row.id);
  await same("the list", (it, device) => listOf(it, { except: failing(device) }));
  await same("the badge", ({ client }) => client.badge);

  for (const id of world.ids) {
    for (const it of [...devices, fresh]) it.open(id);
    await loadAll(fresh);
    await eventually(() => assert.ok(devices.every((it) => !it.chat.messages.getSnapshot().isLoading)));
    await same("the first screen", (it, device) => chatOf(it, device.conversation.log.firstSeq));
    for (const it of devices) await loadAll(it);
    await same("the chat", (it) => chatOf(it));
    await same("the unread count", (it) => it.conversation.unreadVisible);
    for (const { conversation, chat, list, name } of devices) {
      const [{ text }, shared] = [chat.composer.getSnapshot(), fresh.conversation.kept.draft];
      assert.ok(conversation.localDraft ? text.includes(shared) : text === shared, `the draft of the ${name}`);
      assert.equal(list.find((row) => row.id === id).draft, text);
    }
  }

  // A new message replaces any failed one as the preview, and a new connection refreshes the peer's name.
  await peer.client.setBlocked(world.userId, false);
  for (const id of world.ids) await peer.client.send(peer.client.conversation(id), "the end");
  for (const it of devices) {
    it.close();
    it.setOffline(true);
    it.setOffline(false);
  }
  await eventually(() => assert.ok(fresh.list.every((row) => row.preview?.text === "the end" && row.title)));
  await same("the last list", (it) => listOf(it, { hasNames: true }));
  await same("the user's name", (it) => it.client.user.name);
}

/** Checks that no typed word was lost. A word that an edit has replaced is still in the log. */
async function checkWords(world, devices, peer) {
  const places = [];
  for (const id of world.ids) {
    peer.open(id);
    await loadAll(peer);
    places.push(...peer.conversation.log.events.map((it) => it.content));
  }
  for (const device of devices) {
    places.push(...device.client.unsent.map((it) => it.data.content));
    for (const [id, thread] of [...world.ids.map((id) => [id]), ...world.threads]) {
      places.push(device.composerOf(id, thread).getSnapshot().text);
    }
  }
  for (const id of world.erased) world.giveUp(world.texts.get(id));
  const found = new Set(wordsOf(places.join(" ")));
  const gone = [...world.typed].filter((word) => !found.has(word));
  assert.deepEqual(gone, [], "no typed word is gone");
}

async function runSeed(t, seed) {
  const [world, account, log] = [new World(seed), await signIn(), []];
  const start = async (...values) => {
    const device = await new Device(...values).start();
    t.after(() => device.stop());
    return device;
  };
  const peer = await start("peer", await signIn());
  const direct = peer.client.direct(account.userId);
  const devices = [await start("phone", account, { sqlite: true }), await start("desktop", account)];
  await eventually(() => assert.ok(devices.every((it) => it.isAtRest)));
  await peer.client.send(direct, "hello");
  const group = await peer.client.groups.create("group", [account.userId], { who_changes: "member" });
  Object.assign(world, { userId: account.userId, group: group.id, ids: [direct.id, group.id] });
  await eventually(() => assert.ok(devices.every((it) => it.list.length === 2 && it.isAtRest)));
  for (const device of devices) {
    await device.restart();
    device.open(direct.id);
  }
  try {
    await play(world, devices, peer, log);
    const fresh = await start("new device", account);
    await eventually(() => assert.ok(fresh.isAtRest));
    await checkRest(world, devices, peer, fresh);
    await checkWords(world, devices, peer);
  } catch (error) {
    console.error(log.map((step) => `seed ${seed}: ${step}`).join("\n"));
    throw error;
  }
}

describe("two devices and a peer converge after random actions", { concurrency: 4 }, () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) test(`seed ${seed}`, (t) => runSeed(t, seed));
});
