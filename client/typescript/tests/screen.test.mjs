// What `previews: "onScreen"` asks for, and how the client asks again after a refusal or a loss.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";

import { PageSize } from "../src/client/page-size.js";
import { retryDelayMs } from "../src/client/patience.js";
import { Presence } from "../src/client/presence.js";
import { failure } from "../src/errors.js";
import { directConversationId } from "../src/index.js";
import { newUlid } from "../src/model/ids.js";
import { listView } from "../src/views/index.js";
import { ok, stage } from "./support/app.mjs";
import { ANA, ME, MINUTE_MS, message, row } from "./support/events.mjs";
import { until } from "./support/server.mjs";

/** An account with 60 direct conversations, the newest first. Only the last one is unread. */
async function account(t, level = 19) {
  const scene = await stage(t, { level });
  const rows = Array.from({ length: 60 }, (_, index) => {
    const [peer_id, unread] = [newUlid(), index === 59 ? 1 : 0];
    const conversation_id = directConversationId(ME, peer_id);
    return row({
      conversation_id,
      kind: "direct",
      peer_id,
      last_at_ms: (60 - index) * MINUTE_MS,
      unread,
      read_seq: 1 - unread,
    });
  });
  const withPreview = (it) => {
    const last_message = message(1, {
      conversation_id: it.conversation_id,
      sender_id: it.peer_id,
      created_at_ms: it.last_at_ms,
    });
    return { ...it, preview: { last_message, unread_visible: it.unread, unread_mentions: 0 } };
  };
  const versions = new Map(rows.map((it) => [it.peer_id, 1]));
  scene.setRows(...(level < 19 ? rows.map(withPreview) : rows));
  scene.answers["conversation:previews"] = ({ conversation_ids: ids, limit }) => {
    const asked = ids ? ids.map((id) => rows.find((it) => it.conversation_id === id)) : rows.slice(0, limit);
    return ok({ conversations: asked.map(withPreview), has_more: false });
  };
  scene.answers["profile:sync"] = ({ users }) => {
    const missing = users.flatMap((it, position) => (versions.has(it.user_id) ? [] : [position]));
    const differing = users.filter((it) => versions.has(it.user_id) && it.version !== versions.get(it.user_id));
    const profileOf = (user_id) => ({
      profile: { user_id, name: `Name ${versions.get(user_id)}` },
      version: versions.get(user_id),
    });
    return ok({ changed: differing.map((it) => profileOf(it.user_id)), missing });
  };
  const client = await scene.open({ previews: "onScreen" });
  const list = listView(client, { windowed: true });
  t.after(list.subscribe(() => {}));
  const settled = async () => {
    for (let heard = -1; heard !== scene.server.heard.length - 1; await client.request("ping"))
      heard = scene.server.heard.length;
  };
  await scene.connect(client);
  await settled();
  return {
    ...{ ...scene, client, rows, versions, settled },
    items: () => list.getSnapshot().items,
    /** The field of each command of this type since the last call. */
    take(type, field) {
      const taken = scene.server.heardOf(type);
      scene.server.heard = scene.server.heard.filter((it) => !taken.includes(it));
      return taken.flatMap((it) => it.data[field] ?? []);
    },
    show(from, to) {
      client.screen.show(
        list,
        rows.slice(from, to).map((it) => it.conversation_id),
      );
      return settled();
    },
  };
}

test("a new device gets its newest rows first, and then the previews of rows on screen or unread", async (t) => {
  const { server, client, rows, items, take, show } = await account(t);
  const types = server.heard.map((it) => it.type).filter((it) => /previews|sync/.test(it));
  assert.deepEqual(types.slice(0, 3), ["conversation:previews", "profile:sync", "sync"]);
  assert.deepEqual(
    [take("sync", "rev"), take("conversation:previews", "conversation_ids")],
    [[0], [rows[59].conversation_id]],
  );
  assert.deepEqual(
    [items().length, client.badge, Boolean(items()[19].preview), items()[20].isPreviewLoading],
    [60, 1, true, true],
  );

  await show(18, 23);
  assert.deepEqual(
    take("conversation:previews", "conversation_ids"),
    rows.slice(20, 23).map((it) => it.conversation_id),
  );
  assert.deepEqual(
    [items()[22].preview.text, items()[22].isPreviewLoading, server.heardOf("history")],
    ["text 1", false, []],
  );
});

test("presence follows the rows on screen", async (t) => {
  const { rows, take, show } = await account(t);
  const peers = (from, to) => rows.slice(from, to).map((it) => it.peer_id);
  assert.deepEqual(take("presence:subscribe", "user_ids"), []);
  await show(0, 5);
  await show(3, 8);
  assert.deepEqual(
    [take("presence:subscribe", "user_ids"), take("presence:unsubscribe", "user_ids")],
    [peers(0, 8), peers(0, 3)],
  );
});

test("a return to the foreground checks the profiles on screen by their versions", async (t) => {
  const { client, rows, versions, items, take, show, connect, settled } = await account(t);
  await show(0, 2);
  await client.stop();
  take("profile:sync");
  take("conversation:previews");
  versions.set(rows[1].peer_id, 2);
  await connect(client);
  await settled();
  assert.deepEqual(
    take("profile:sync", "users"),
    rows.slice(0, 2).map((it) => ({ user_id: it.peer_id, version: 1 })),
  );
  assert.deepEqual(
    [items()[0].title, items()[1].title, take("conversation:previews", "limit")],
    ["Name 1", "Name 2", []],
  );
});

test("a name that the server no longer has is deleted", async (t) => {
  const { client, rows, versions, show, connect, settled } = await account(t);
  await show(0, 2);
  await client.stop();
  versions.delete(rows[1].peer_id);
  await connect(client);
  await settled();
  assert.deepEqual([client.profileOf(rows[0].peer_id).name, client.profileOf(rows[1].peer_id).name], ["Name 1", undefined]);
});

test("the manual's list gets the previews of the rows that it reports", async (t) => {
  const { client, items, settled } = await account(t);
  const page = readFileSync(new URL("../../../docs/reference/typescript.md", import.meta.url), "utf8");
  const [, code] = page.match(/### Long lists.*?```js\n(.*?)```/s);
  new Function("client", "listView", "visibleRows", code)(client, listView, items().slice(30, 32));
  await settled();
  assert.deepEqual([30, 31, 32].map((index) => items()[index].isPreviewLoading), [false, false, true]);
});

test("a list that reports nothing gets all that it reads", async (t) => {
  const { client, settled } = await account(t);
  const list = listView(client);
  t.after(list.subscribe(() => {}));
  await until("all previews", () => list.getSnapshot().items.every((it) => it.preview));
  await settled();
});

test("an older cluster sends the previews with the rows", async (t) => {
  const { server, items, take } = await account(t, 18);
  assert.deepEqual([take("sync", "previews"), items().every((it) => it.preview)], [[true], true]);
  assert.deepEqual([...server.heardOf("conversation:previews"), ...server.heardOf("profile:sync")], []);
});

test("users whom a full node has left out are requested again after growing pauses", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  t.mock.method(Math, "random", () => 0);
  let [nowS, isFull] = [0, true];
  const requestedAtS = [];
  const request = async (_type, { user_ids }, heard) => {
    requestedAtS.push(nowS);
    heard({ users: [{ user_id: ANA, online: !isFull }], unwatched: isFull ? user_ids : [] });
  };
  const presence = new Presence({ connection: { isOnline: true, request }, changed() {} });
  presence.watch([ANA]);
  assert.equal(presence.of(ANA), null);
  while (nowS < 1_000) {
    isFull = ++nowS < 100;
    t.mock.timers.tick(1_000);
    await turn();
  }
  assert.deepEqual([requestedAtS, presence.of(ANA).online], [[0, 10, 30, 70, 150], true]);
});

test("a delay that the server names is the least pause, and repeated refusals lengthen it", (t) => {
  const random = t.mock.method(Math, "random", () => 0);
  assert.equal(retryDelayMs({ retryAfterMs: 250 }, 5), 250);
  random.mock.mockImplementation(() => 0.5);
  const [first, second, third] = [0, 1, 2].map((attempt) => retryDelayMs({ retryAfterMs: 250 }, attempt));
  assert.ok(first < second && second < third);
});

test("a page that was lost is requested at half its size, and grows back with quick answers", async () => {
  const connection = { isOnline: true, request: () => Promise.reject(failure("lost", "no answer")) };
  const size = new PageSize(connection);
  await Promise.allSettled([size.request("sync", {}), size.request("history", {})]);
  assert.equal(size.of(200), 100);
  await assert.rejects(size.request("sync", {}));
  assert.equal(size.of(200), 50);
  connection.request = async () => ({});
  await size.request("sync", {});
  assert.equal(size.of(200), 100);
});
