// The stream writer, against a scripted server.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { ConflictError, Tertulia } from "../src/index.js";
import { serve } from "./server.mjs";

/** The server refuses the appends with these numbers, counted from 1. */
async function scripted(t, refusals) {
  const [appends, others, messages] = [[], [], []];
  const url = await serve(t, (request) => {
    const body = JSON.parse(String(request.body) || "{}");
    if ("offset" in body) {
      const code = refusals[appends.push([body.offset, body.text])];
      return code ? { status: 409, body: JSON.stringify({ code }) } : { status: 204 };
    }
    others.push(`${request.method} ${request.path.replace("/v1/app/conversations/C", "")}`);
    if (body.content) messages.push(body);
    return body.content ? { status: 201, body: JSON.stringify({ message: body }) } : { status: 204 };
  });
  const appended = async (count) => {
    while (appends.length < count) await setImmediate(undefined, { signal: t.signal });
  };
  return { chat: new Tertulia({ url, apiKey: "key" }), appends, others, messages, appended };
}

test("a stream resends after a gap, sends keep-alives, and ends as a message", { timeout: 60_000 }, async (t) => {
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
  assert.deepEqual(message, { markdown: true, content: "a😀😀", temp_id: "t", custom: { a: 1 } });
  assert.deepEqual(appends.map(String), ["0,", "0,a😀", "2,😀", "0,a😀😀", "3,"]);
  assert.deepEqual(others, ["POST /messages?as_user=bot"]);
});

test("a failed send condition stops reading the chunks and cancels the stream", { timeout: 60_000 }, async (t) => {
  const { chat, others } = await scripted(t, { 2: "conflict" });
  async function* endless() {
    yield "a";
    for (;;) yield await setImmediate("", { signal: t.signal });
  }
  await assert.rejects(chat.stream("C", endless(), { temp_id: "a/b", if_last_message_no: 4 }), ConflictError);
  assert.deepEqual(others, ["DELETE /streams/a%2Fb"]);
});

test("an invalid chunk cancels the stream, and at the limit of streams the message is still sent", async (t) => {
  const { chat, others } = await scripted(t, { 1: "limit_reached" });
  assert.equal((await chat.stream("C", ["a", "b"])).content, "ab");
  await assert.rejects(chat.stream("C", [{}], { temp_id: "u" }), TypeError);
  await assert.rejects(chat.stream("C", [{}], { temp_id: ".." }), TypeError);
  assert.deepEqual(others, ["POST /messages", "DELETE /streams/u"]);
});

test("a long answer continues in a further message, which is streamed too", { timeout: 60_000 }, async (t) => {
  const { chat, appends, messages, appended } = await scripted(t, {});
  const [first, second] = ["я".repeat(8000), "ю".repeat(400)];
  async function* chunks() {
    yield `${first}\n\n${second}`;
    await appended(2);
  }
  const inherited = { custom: { a: 1 }, app_data: { b: 2 }, markdown: true };
  const message = await chat.stream("C", chunks(), { temp_id: "t", if_last_message_no: 4, ...inherited });
  assert.deepEqual(message, { content: first, temp_id: "t", if_last_message_no: 4, ...inherited });
  assert.deepEqual(messages[1], { content: second, temp_id: "e3b98a4da31a127d4bde6e43033f66ba:1", ...inherited });
  assert.deepEqual(appends[1], [0, second]);
});

test("splitting a long text keeps characters and code blocks intact, and stops at 64 messages", async (t) => {
  const { chat, messages } = await scripted(t, {});
  const contents = () => messages.splice(0).map((it) => it.content);
  await chat.stream("C", ["a", "😀".repeat(4096)]);
  assert.deepEqual(contents(), [`a${"😀".repeat(4094)}`, "😀😀"]);
  await chat.stream("C", [`\`\`\`js\n${"x".repeat(16_000)}\n${"y".repeat(999)}\n\`\`\``]);
  assert.deepEqual(contents(), [`\`\`\`js\n${"x".repeat(16_000)}\n\`\`\``, `\`\`\`js\n${"y".repeat(999)}\n\`\`\``]);
  await assert.rejects(chat.stream("C", Array(200).fill("ñ".repeat(4000))), RangeError);
  assert.equal(contents().length, 64);
});
