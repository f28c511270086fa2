// The stream writer, against a scripted server.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { ConflictError, Tertulia } from "../src/index.js";
import { serve } from "./server.mjs";

/** The server refuses the appends with these numbers, counted from 1. */
async function scripted(t, refusals) {
  const [appends, others] = [[], []];
  const url = await serve(t, (request) => {
    const body = JSON.parse(String(request.body) || "{}");
    if ("offset" in body) {
      const code = refusals[appends.push([body.offset, body.text])];
      return code ? { status: 409, body: JSON.stringify({ code }) } : { status: 204 };
    }
    others.push(`${request.method} ${request.path.replace("/v1/app/conversations/C", "")}`);
    return body.content ? { status: 201, body: JSON.stringify({ message: body }) } : { status: 204 };
  });
  const appended = async (count) => {
    while (appends.length < count) await setImmediate(undefined, { signal: t.signal });
  };
  return { chat: new Tertulia({ url, apiKey: "key" }), appends, others, appended };
}

test("a stream is sent again after a gap, kept alive and committed", { timeout: 60_000 }, async (t) => {
  const { chat, appends, others, appended } = await scripted(t, { 3: "conflict" });
  let now = Date.now();
  t.mock.method(Date, "now", () => now);
  async function* chunks() {
    yield "a😀\ud83d";
    await appended(2);
    yield* [null, "\ude00"];
    await appended(4);
    now += 5000;
    await appended(5);
  }
  const message = await chat.stream("C", chunks(), { as_user: "bot", temp_id: "t", custom: { a: 1 } });
  assert.deepEqual(message, { content: "a😀😀", temp_id: "t", custom: { a: 1 } });
  assert.deepEqual(appends.map(String), ["0,", "0,a😀", "2,😀", "0,a😀😀", "3,"]);
  assert.deepEqual(others, ["POST /messages?as_user=bot"]);
});

test("a failed condition stops reading and cancels", { timeout: 60_000 }, async (t) => {
  const { chat, others } = await scripted(t, { 2: "conflict" });
  async function* endless() {
    yield "a";
    for (;;) yield await setImmediate("", { signal: t.signal });
  }
  await assert.rejects(chat.stream("C", endless(), { temp_id: "a/b", if_last_message_no: 4 }), ConflictError);
  assert.deepEqual(others, ["DELETE /streams/a%2Fb"]);
});

test("bad chunks cancel, and too many streams do not", async (t) => {
  const { chat, others } = await scripted(t, { 1: "limit_reached" });
  assert.equal((await chat.stream("C", ["a", "b"])).content, "ab");
  await assert.rejects(chat.stream("C", ["ñ".repeat(8193)], { temp_id: "t" }), RangeError);
  await assert.rejects(chat.stream("C", [{}], { temp_id: "u" }), TypeError);
  await assert.rejects(chat.stream("C", [{}], { temp_id: ".." }), TypeError);
  assert.deepEqual(others, ["POST /messages", "DELETE /streams/t", "DELETE /streams/u"]);
});
