// What readers get of an answer, and what only the model remembers. Needs no cluster.

import assert from "node:assert/strict";
import { test } from "node:test";

import { uiMessageChunkSchema } from "ai";

import { Tertulia } from "../../backend/node/src/index.js";
import { serve } from "../../backend/node/tests/server.mjs";
import { readChunks } from "../../client/typescript/src/answers/chunks.js";
import { call, modelOf, say } from "./models.mjs";

/** Answers a question and then a second one. Resolves with the first answer, and with the model's second prompt. */
async function twoTurns(t, respond, options) {
  const [events, requests] = [[], []];
  function append(fields) {
    const seq = events.length + 1;
    const place = { id: `M${seq}`, conversation_id: "C", seq, message_no: seq, created_at_ms: seq };
    events.push({ ...place, kind: "message", temp_id: place.id, ...fields });
    return events.at(-1);
  }
  function reply(method, path, body) {
    if (method === "GET") return { events, has_more: false };
    requests.push(body);
    return path.includes("/answers")
      ? { state: "writing" }
      : { message: append({ ...JSON.parse(body), sender_id: "agent" }) };
  }
  const url = await serve(t, ({ method, path, body }) => ({
    status: 200,
    body: JSON.stringify(reply(method, path, String(body))),
  }));
  const chat = new Tertulia({ url, apiKey: "key" });
  const ask = (model) =>
    chat.answer(append({ sender_id: "ana", content: "?" }), model, { as_user: "agent", ...options });
  const chunks = readChunks((await ask(respond)).parts);
  for (const chunk of chunks) assert.ok((await uiMessageChunkSchema().validate(chunk)).success, JSON.stringify(chunk));
  const [next, runs] = [modelOf([say("Yes.")]), []];
  await ask((run) => runs.push(run) && next(run));
  const sent = requests.join().replace(/sealed\\":\\"[\w+/=]*/g, "");
  return { chunks, sent, prompt: JSON.stringify(next.prompts), remembered: runs[0].messages[1].parts };
}

const FAILURES = {
  "an invalid input": [call("lookUp", { size: "large" }), "tool-input-error", /expected number/],
  "an unknown tool": [call("missing", {}), "tool-input-error", /Available tools/],
  "an exception": [call("broken", { size: 1 }), "tool-output-error", /Error: broken/],
};

for (const [name, [step, type, text]] of Object.entries(FAILURES)) {
  test(`the error of ${name} is only for the model, unless \`toolErrors\` is set`, async (t) => {
    for (const options of [{}, { filter: () => true }, { filter: (it) => it, keepFiltered: true }]) {
      const { chunks, sent, prompt } = await twoTurns(t, modelOf([step, say("Sorry.")]), options);
      assert.doesNotMatch(sent, text);
      assert.equal(chunks.find((it) => it.type === type).errorText, "The tool has failed.");
      assert.match(prompt, text);
    }
    const { chunks } = await twoTurns(t, modelOf([step, say("Sorry.")]), { toolErrors: true });
    assert.match(chunks.find((it) => it.type === type).errorText, text);
  });
}

test("the model remembers the error of an input that the filter has changed, but not that input", async (t) => {
  const filter = (chunk) => (chunk.type === "tool-input-error" ? { ...chunk, input: {} } : chunk);
  const { remembered } = await twoTurns(t, modelOf([call("lookUp", { size: "large" }), say("Sorry.")]), { filter });
  const { input, errorText } = remembered.find((it) => it.toolCallId);
  assert.deepEqual(input, {});
  assert.match(errorText, /expected number/);
});

test("readers get no unknown type of chunk, and no unknown field at any depth of the SDK's objects", async (t) => {
  const more = { errorText: "top secret", providerMetadata: { mock: { note: "top secret" } } };
  const source = { type: "source", sourceType: "url", id: "s", url: "https://example.org/" };
  const citations = [{ source: { ...source, ...more }, citedText: "Cited", ...more }];
  const { chunks, sent, remembered } = await twoTurns(t, () => [
    { type: "tool-input-available", toolCallId: "c", toolName: "lookUp", input: { size: 1 }, ...more },
    { type: "tool-retry-error", toolCallId: "c", ...more },
    { type: "tool-output-available", toolCallId: "c", output: 1, details: "top secret" },
    { type: "warning", ...more },
    { type: "steering-message", id: "m", parts: [{ type: "text", text: "Faster", ...more }] },
    { type: "text-start", id: "0" },
    { type: "text-delta", id: "0", delta: "Yes." },
    { type: "text-end", id: "0", citations },
    { type: "finish", ...more },
  ]);
  assert.doesNotMatch(sent, /top secret/);
  assert.deepEqual(chunks.find((it) => it.citations).citations, [{ source, citedText: "Cited" }]);
  assert.deepEqual(chunks.find((it) => it.parts).parts, [{ type: "text", text: "Faster" }]);
  assert.deepEqual(remembered.at(-1).citations, citations);
});
