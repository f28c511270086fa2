// An app's own data in an encrypted message.

import assert from "node:assert/strict";
import { test } from "node:test";

import { messagesView, placeMessage, pollMessage, typeOf } from "tertulia-client/views";

import { checkedDetails } from "../src/rules/details.js";
import { Stage, eventually } from "./support/stage.mjs";

const payload = { type: "meeting", address: "secret street 1" };
const rules = { messageTypes: { meeting: { fromUsers: true } } };

/** The newest message between two users, once it is sent and has this text. */
const newest = (app, other, text) =>
  eventually(`${app.user} to read ${text}`, () => {
    const item = app.client.preview(app.with(other));
    return item?.event && item.text === text && app.client.unsent.length === 0 && item;
  });
const seenBy = (stage) => JSON.stringify([stage.server.heard, stage.requests]);

test("a payload is encrypted, and survives an edit, a forward and a resend", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea, cai] = [await stage.app("ana"), await stage.app("bea"), await stage.app("cai")];
  const sent = await ana.say(bea, { content: "first", payload, custom: { open: true } });
  const first = await newest(bea, ana, "first");
  assert.deepEqual([typeOf(rules, first).data, first.custom], [payload, { open: true }]);

  await ana.read(sent);
  await ana.outcome(await ana.client.edit(ana.with(bea), sent, "second"));
  const second = await newest(bea, ana, "second");
  await bea.client.forward(bea.with(cai), second.event);
  const again = await ana.outcome(await ana.encryption.sendAgain((await newest(ana, bea, "second")).event));
  const copies = [second, await newest(cai, bea, "second"), await bea.encryption.decrypt(again)];
  assert.deepEqual(
    copies.map((it) => it.payload),
    [payload, payload, payload],
  );
  assert.doesNotMatch(seenBy(stage), /secret/);
});

test("a payload without a text is encrypted too, and one that is too large is refused", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const sent = await ana.say(bea, { payload });
  await eventually("the payload", async () => (await bea.encryption.decrypt(sent)).payload?.type === "meeting");
  assert.doesNotMatch(seenBy(stage), /secret/);
  await assert.rejects(ana.say(bea, { payload: { text: "x".repeat(4_096) } }), { code: "bad_request" });
});

test("a payload survives a forward to a plain conversation, and from there to an encrypted one", async (t) => {
  const stage = await Stage.open(t);
  const open = (user) => stage.app(user, { alwaysEncrypt: false });
  const [ana, bea, cai] = [await open("ana"), await open("bea"), await open("cai")];
  await ana.encryption.setEncrypted(ana.with(bea), true);
  await ana.say(bea, { content: "here", payload });
  await bea.client.forward(bea.with(cai), (await newest(bea, ana, "here")).event);
  const plain = await newest(cai, bea, "here");
  assert.deepEqual([plain.isEncrypted, plain.payload], [false, payload]);
  await cai.encryption.setEncrypted(cai.with(ana), true);
  await cai.client.forward(cai.with(ana), plain.event);
  const encrypted = await newest(ana, cai, "here");
  assert.deepEqual([encrypted.isEncrypted, encrypted.payload], [true, payload]);
});

test("the server sees nothing of a shared location, and only the voting rules of a poll", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const newestRow = () =>
    messagesView(bea.client, bea.with(ana).id)
      .getSnapshot()
      .items.findLast((it) => it.type === "message");
  await ana.say(bea, placeMessage({ name: "secret gate" }));
  await eventually("the place", () => newestRow()?.place?.name === "secret gate");
  await ana.say(bea, pollMessage({ question: "secret?", options: ["a", "b"], multiple: true }));
  await eventually("the poll", () => newestRow()?.poll?.multiple);
  assert.doesNotMatch(seenBy(stage), /secret|tertulia\.place/);
  assert.deepEqual(newestRow().event.custom, { type: "tertulia.poll", multiple: true, options: 2 });
});

test("a received payload is dropped if it would not be valid as `custom`", () => {
  const nested = (depth) => JSON.parse(`${'{"a":'.repeat(depth)}1${"}".repeat(depth)}`);
  for (const invalid of ["text", [1], null, nested(9), nested(3_000), { text: "x".repeat(4_096) }])
    assert.deepEqual(checkedDetails({ payload: invalid }), {});
  assert.deepEqual(checkedDetails({ payload: nested(8) }), { payload: nested(8) });
});
