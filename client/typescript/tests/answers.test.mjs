// Agents' answers in the client. tests/agents has them with the real AI SDK on a real cluster.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { foldChunks, readChunks } from "../src/answers/chunks.js";
import { messagesView } from "../src/views/index.js";
import { DIRECT, directEvent, ok, stage } from "./support/app.mjs";
import { ANA } from "./support/events.mjs";
import { until } from "./support/server.mjs";

const START = '{"type":"text-delta","id":"0","delta":"';

async function answering(t) {
  const scene = await stage(t);
  const { client, conversation } = await scene.showing("a question");
  const [view, question_id] = [messagesView(client, DIRECT), conversation.log.last.id];
  const delta = (answer, expires_in_ms = 60_000) =>
    scene.push(client, "stream:delta", {
      ...{ conversation_id: DIRECT, sender_id: ANA, temp_id: `a${answer.index}`, offset: 0, text: "", expires_in_ms },
      answer: { question_id, parts_offset: 0, ...answer },
    });
  const store = (answer, text, created_at_ms = Date.now()) => {
    const fields = { temp_id: `a${answer.index}`, reply_to: question_id, parts: `${START}${text}"}\n`, answer };
    const message = directEvent(conversation.log.lastSeq + 1, { ...fields, created_at_ms });
    return scene.push(client, "dm:new", { message });
  };
  const all = () => view.getSnapshot().items.flatMap((it) => it.answer ?? []);
  const shown = () => all().map((it) => `${it.isReplaced ? "replaced" : it.status} ${it.parts[0]?.text}`);
  return { ...scene, client, conversation, delta, store, all, shown };
}

test("chunks are assembled into the same parts as by the AI SDK", () => {
  const vectors = JSON.parse(readFileSync(new URL("../../vectors/answers/chunks.json", import.meta.url)));
  assert.deepEqual(
    vectors.map((it) => ({ role: "assistant", ...foldChunks(it.chunks) })),
    vectors.map((it) => it.message),
  );
});

test("lines that are not chunks are skipped, and an unterminated last line is read", () => {
  const deep = `{"type":"data-x","data":${"[".repeat(9000)}${"]".repeat(9000)}}`;
  const odd = ['{"type":"tool-output-available"}', '{"type":"tool-input-start","toolName":{"toString":1}}'];
  const { parts } = foldChunks(readChunks(["null", "{", '{"type":7}', deep, ...odd, `${START}Hi`].join("\n")));
  assert.deepEqual(parts, [{ type: "text", text: "Hi", state: "streaming" }]);
});

test("a stream waits for the message before it, and a retry replaces the attempt", async (t) => {
  const { delta, store, shown } = await answering(t);
  await delta({ index: 0, parts: `${START}a` });
  await delta({ index: 1, after: 0, parts: `${START}c` });
  assert.deepEqual(shown(), ["writing a"]);
  await store({ index: 0, status: "continued" }, "ab");
  assert.deepEqual(shown(), ["writing abc"]);
  await store({ index: 1, after: 0, status: "stopped" }, "cd");
  assert.deepEqual(shown(), ["stopped abcd"]);
  await delta({ index: 2, parts: `${START}x` });
  assert.deepEqual(shown(), ["replaced abcd", "writing x"]);
});

test("a stream that arrives before the previous message neither ends its answer nor begins another", async (t) => {
  const { delta, store, shown } = await answering(t);
  await delta({ index: 2, after: 1, parts: `${START}c` });
  await delta({ index: 3, after: 2, parts: `${START}d` });
  const screens = [shown()];
  for (const [index, text] of ["a", "b", "c"].entries()) {
    await store({ index, after: index > 0 ? index - 1 : undefined, status: "continued" }, text);
    screens.push(shown());
  }
  assert.deepEqual(screens, [[], ["writing a"], ["writing abc"], ["writing abcd"]]);
});

test("a stream does not wait for a deleted message, or for one before the window", async (t) => {
  const { client, conversation, push, delta, shown } = await answering(t);
  const { id, seq } = conversation.log.last;
  await push(client, "dm:new", { message: directEvent(seq + 1, { temp_id: `answer:${id}:0`, deleted_at_ms: 1 }) });
  await delta({ index: 1, after: 0, parts: `${START}b` });
  await delta({ question_id: "0".repeat(26), index: 5, after: 4, parts: `${START}f` });
  assert.deepEqual(shown(), ["writing b", "writing f"]);
});

test("a fast device clock does not mark an answer as interrupted between two of its messages", async (t) => {
  const { delta, store, shown } = await answering(t);
  await store({ index: 0, status: "continued" }, "a", Date.now() - 60_000);
  assert.deepEqual(shown(), ["interrupted a"]);
  await delta({ index: 1, after: 0, parts: `${START}b` });
  await store({ index: 1, after: 0, status: "continued" }, "b", Date.now() - 60_000);
  assert.deepEqual(shown(), ["writing ab"]);
});

test("a stop is repeated until the answer ends", async (t) => {
  const { server, answers, client, conversation, delta, store, all } = await answering(t);
  answers["answer:stop"] = () => ok();
  await delta({ index: 0, parts: START });
  await client.answers.stop(conversation, all()[0]);
  await until("the repeat", () => server.heardOf("answer:stop").length > 1);
  assert.equal(all()[0].isStopping, true);
  await store({ index: 0, status: "stopped" }, "");
  await delta({ index: 1, parts: START });
  await until("the end of the stop", () => !all()[1].isStopping);
});

test("an expired answer with no stored message is interrupted, and a retry asks the question again", async (t) => {
  const { server, client, conversation, delta, all, shown } = await answering(t);
  await delta({ index: 0, parts: `${START}Half` }, 1);
  await until("its expiry", () => shown()[0] === "interrupted Half");
  await client.answers.retry(conversation, all()[0]);
  await until("the edit", () => server.heardOf("dm:edit")[0]?.data.content === "a question");
  assert.deepEqual(shown(), []);
});
