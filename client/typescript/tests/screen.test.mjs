// What `previews: "onScreen"` asks for.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { directConversationId } from "../src/index.js";
import { newUlid } from "../src/model/ids.js";
import { listView } from "../src/views/index.js";
import { ok, stage } from "./support/app.mjs";
import { ME, MINUTE_MS, message, row } from "./support/events.mjs";
import { until } from "./support/server.mjs";

/** An account with 60 direct conversations, the newest first. Only the last one is unread. */
async function account(t) {
  const scene = await stage(t);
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
  scene.setRows(...rows);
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

test("an event that is not a message refetches a row's preview without moving the row", async (t) => {
  const { client, rows, items, take, setRows, connect, settled } = await account(t);
  const [order, places] = [items().map((it) => it.id), new Set()];
  await client.stop();
  take("conversation:previews");
  setRows({ ...rows[40], last_seq: 2, last_event_id: "E2", last_at_ms: 99 * MINUTE_MS });
  t.after(client.on("change", () => places.add(client.list().findIndex((it) => it.id === order[40]))));
  await connect(client);
  await settled();
  assert.deepEqual([[...places], take("conversation:previews", "conversation_ids")], [[40], [order[40]]]);
});

test("a new message in a visible row refreshes the name if the last check is some minutes old", async (t) => {
  const { client, rows, versions, items, show, push, settled } = await account(t);
  await show(0, 2);
  const [{ conversation_id, peer_id }, later] = [rows[0], Date.now() + 6 * MINUTE_MS];
  versions.set(peer_id, 2);
  t.mock.method(Date, "now", () => later);
  await push(client, "dm:new", { message: message(2, { conversation_id, sender_id: peer_id, created_at_ms: later }) });
  await settled();
  assert.equal(items()[0].title, "Name 2");
});

test("a new device asks for fewer rows after their page was lost", async (t) => {
  const { server, answers, open, setRows } = await stage(t);
  setRows();
  answers["conversation:previews"] = ({ limit }) => {
    if (limit <= 5) return ok({ conversations: [], has_more: false });
    server.sessions.forEach(({ socket }) => socket.terminate());
    return null;
  };
  (await open({ previews: "onScreen" })).start();
  await until("the sync", () => server.heardOf("sync").length > 0);
  assert.deepEqual(
    server.heardOf("conversation:previews").map((it) => it.data.limit),
    [20, 10, 5],
  );
});

test("presence is watched only for the rows on screen", async (t) => {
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
  assert.deepEqual(
    [client.profileOf(rows[0].peer_id).name, client.profileOf(rows[1].peer_id).name],
    ["Name 1", undefined],
  );
});

test("the manual's long-list example loads previews only for the visible rows", async (t) => {
  const { client, items, settled } = await account(t);
  const page = readFileSync(new URL("../../../docs/reference/typescript.md", import.meta.url), "utf8");
  const [, code] = page.match(/### Long lists.*?```js\n(.*?)```/s);
  new Function("client", "listView", "visibleRows", code)(client, listView, items().slice(30, 32));
  await settled();
  assert.deepEqual(
    [30, 31, 32].map((index) => items()[index].isPreviewLoading),
    [false, false, true],
  );
});

test("a list that does not report its visible rows gets previews for all rows that it reads", async (t) => {
  const { client, settled } = await account(t);
  const list = listView(client);
  t.after(list.subscribe(() => {}));
  await until("all previews", () => list.getSnapshot().items.every((it) => it.preview));
  await settled();
});
