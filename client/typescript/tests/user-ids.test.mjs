// Users' ids as apps write them.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Client, directConversationId, internalUserId, memoryStorage } from "../src/index.js";

const ULID = "01ARZ3NDEKTSV4RRFFQ69G5FAV";
const OF_42 = "5CFBYFH4AJ91RAB2B0JQHDQ72J";

/** A client that is never started. */
async function open(t, userId, storage = memoryStorage()) {
  const options = { url: "http://unused.invalid", token: () => null, platform: "bot", version: "1.0" };
  const client = await Client.open({ ...options, userId, storage, WebSocket: class {} });
  t.after(() => client.stop());
  return client;
}

const unsent = (client) => client.list().flatMap((it) => client.outgoing(it).map(({ data }) => data));

test("ids are mapped as on the server", () => {
  for (const id of [42, "42", `tertulia:${OF_42}`]) assert.equal(internalUserId(id), OF_42);
  assert.equal(internalUserId("ana@example.org"), "5N8PJEF0N4MW8KFG3G7480ZVDC");
  assert.equal(internalUserId("José Ñ/1,2"), "6QMG167C5FZF1KTM981MAABWJC");
  assert.equal(internalUserId("7ZZZZZZZZZZZZZZZZZZZZZZZZZ"), "5MDBHPSH2R78SMHF2FFPXV2TKV");
  assert.equal(internalUserId(ULID.toLowerCase()), ULID);
});

test("a direct conversation is derived from the mapped ids, in their order", () => {
  // As text, "José…" comes before "ana…"; mapped, it comes after. Computed with Python's hashlib.
  assert.equal(directConversationId("José Ñ/1,2", "ana@example.org"), "5Q243GR400HKT5W831MV03N4H0");
  assert.equal(directConversationId("ana@example.org", "José Ñ/1,2"), "5Q243GR400HKT5W831MV03N4H0");
});

test("all spellings of an id are one user", async (t) => {
  const client = await open(t, ULID.toLowerCase());
  assert.equal(client.userId, ULID);
  assert.ok(client.direct(ULID.toLowerCase()).isNotes);
  assert.equal(client.direct(42), client.direct(`tertulia:${OF_42}`));
  assert.equal(client.direct("42").peerId, "42");
  client.met({ user_id: "42", name: "Ana" });
  client.met({ user_id: "__proto__", name: "Bea" });
  assert.deepEqual([42, "__proto__", "constructor"].map((id) => client.nameOf(id)), ["Ana", "Bea", undefined]);
  const group = await client.groups.create("we", [42, "a:b"]);
  await client.groups.setRole(group, 42, "admin");
  assert.deepEqual(client.outgoing(group).map(({ data }) => data.user_ids ?? data.user_id), [["42", "a:b"], "42"]);
});

test("what is no id is refused before it reaches the outbox", async (t) => {
  const client = await open(t, "é".repeat(64));
  for (const id of [undefined, null, {}, 4.2, 2 ** 53, "", "é".repeat(65), "a\n", "\ud800"]) {
    await assert.rejects(open(t, id), /invalid user id/);
    assert.throws(() => client.direct(id), /invalid user id/);
    await assert.rejects(client.groups.create("we", [id]), /invalid user id/);
  }
  assert.deepEqual(client.list(), []);
});

test("users who share a storage never see each other's outbox or drafts", async (t) => {
  const storage = memoryStorage();
  const users = ["a", "a.b", "a.", "a:b", "a/b", "A", "__proto__", "42", OF_42, `_${OF_42}`, ULID, `${ULID}.x`];
  for (const user of users) {
    const client = await open(t, user, storage);
    await client.send(client.direct("peer"), { content: user });
    await client.keep(client.direct("peer"), { draft: user });
    await client.stop();
  }
  for (const user of users) {
    const client = await open(t, user, storage);
    assert.deepEqual(unsent(client).map(({ content }) => content), [user]);
    assert.equal(client.direct("peer").kept.draft, user);
  }
  for (const ulid of [ULID, OF_42]) {
    assert.ok((await storage.keys()).some((key) => key.includes(`.${ulid}.`)), "earlier versions' keys are kept");
  }
});
