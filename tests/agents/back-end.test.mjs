// What `chat.answer` stores and hides, and how it ends.

import assert from "node:assert/strict";
import { test } from "node:test";

import { call, modelOf, refund, rich, say } from "./models.mjs";
import { backEnd, chat, connect, newGroup, screenOf, until } from "./stage.mjs";

const agent = { as_user: "agent" };
const text = (delta) => ({ type: "text-delta", id: "0", delta });
const newest = async (id) => (await chat.historyPage(id)).events.at(-1);
const unexpected = () => assert.fail("the model must not run");

test("reasoning and what the filter removes are in no request", async () => {
  const [{ ask }, bodies] = [await newGroup(), []];
  const watched = backEnd({ fetch: (url, init) => bodies.push(init.body) && fetch(url, init) });
  const filter = (chunk, { toolName }) =>
    !toolName || (toolName === "lookUp" && chunk.type === "tool-input-available" && { ...chunk, input: {} });
  const message = await watched.answer(await ask("?"), modelOf(rich()), { ...agent, filter });
  assert.match(message.parts, /lookUp/);
  assert.doesNotMatch(bodies.join(), /think|rrr|broken|ze\\/);
  assert.equal(message.content, 'A "quote", \\ \u0000 and 🙂\n\n\nBefore the pause and after it.');
});

test("an answer may have no text, and a question is answered once, even if its answer is deleted", async () => {
  const { id, ask } = await newGroup();
  const question = await ask("?");
  const message = await chat.answer(question, () => [text(" \u200b")], agent);
  assert.deepEqual([message.content, message.answer.status], [undefined, "done"]);
  await chat.deleteMessage(id, message.id);
  const marked = await chat.setAppData(id, question.id, { seen: true });
  for (const event of [question, message, marked]) assert.equal(await chat.answer(event, unexpected, agent), null);
});

test("an error keeps the text, and only the caller learns its words", async () => {
  const { id, ask } = await newGroup();
  const ends = [
    [() => Promise.reject(new Error("secret")), /secret/],
    [() => "a string", /UI message stream/],
    [() => new Promise(() => {}), /sent nothing/, { idleTimeoutMs: 3000 }],
  ];
  for (const [end, error, options] of ends) {
    async function* respond() {
      yield text("Half");
      yield end();
    }
    await assert.rejects(chat.answer(await ask("?"), respond, { ...agent, ...options }), error);
    const { content, answer, parts } = await newest(id);
    assert.deepEqual([content, answer.status, JSON.parse(parts)], ["Half", "failed", text("Half")]);
  }
});

test("a stop does not wait for a tool, and an edit meanwhile is answered afterwards", async () => {
  const [{ id, ask, user }, runs] = [await newGroup(), []];
  const question = await ask("First");
  const answered = chat.answer(question, (run) => (runs.push(run) === 1 ? new Promise(() => {}) : []), agent);
  await until(() => runs[0]);
  const edit = await chat.editMessage(id, question.id, { content: "Second", as_user: user });
  assert.equal(await chat.answer(edit, unexpected, agent), null);
  await chat.stopAnswer(id, question.id);
  assert.equal((await answered).answer.index, 1);
  assert.deepEqual(
    runs.map((it) => `${it.question.content} ${it.signal.aborted}`),
    ["First true", "Second false"],
  );
  assert.equal(runs[0].idempotencyKey({ a: 1, b: 2 }), runs[1].idempotencyKey({ b: 2, a: 1 }));
  assert.notEqual(runs[0].idempotencyKey(1), runs[0].idempotencyKey(2));
});

test("an approval needs approvers and the real input, and expires", async (t) => {
  const { id, ask, staff } = await newGroup();
  const run = async (options) => chat.answer(await ask("?"), modelOf(refund()), { ...agent, ...options });
  await assert.rejects(run(), /name 1 to 50 users/);
  await assert.rejects(run({ approvers: [staff], filter: (it) => ({ ...it, input: {} }) }), /must not change/);
  const expired = await run({ approvers: [staff], approvalTimeoutMs: 0 });
  await assert.rejects(
    chat.decide(id, expired.id, { approval_id: "approval", approved: true, as_user: staff }),
    /expired/,
  );
  const { client, conversation, answerWith } = await screenOf(t, staff, id);
  await client.answers.retry(conversation, await answerWith("waiting"));
  const again = await chat.answer(await newest(id), modelOf(refund()), { ...agent, approvers: [staff] });
  assert.deepEqual([again.answer.status, again.answer.after], ["waiting", undefined]);
});

test("an approval permits one run, outlasts an edit, and ends with its question", async (t) => {
  const [{ id, ask, user, staff }, model] = [await newGroup(), modelOf(refund())];
  const [question, asker] = [await ask("?"), await connect(t, user)];
  const run = async (respond) => chat.answer(await newest(id), respond, { ...agent, approvers: [staff] });
  const approve = (it) => chat.decide(id, it.id, { approval_id: "approval", approved: true, as_user: staff });
  const retry = (it) => asker.rest("POST", `/v1/conversations/${id}/answers/${it.id}/retries`, { temp_id: it.id });
  await approve(await run(model));
  await retry(await run(() => chat.stopAnswer(id, question.id).then(() => new Promise(() => {}))));
  const again = await run(unexpected);
  await approve(again);
  const done = await run(model);
  assert.deepEqual([done.content, model.calls.length], ["Decided.", 1]);
  await chat.editMessage(id, question.id, { content: "!", as_user: user });
  assert.equal(await run(unexpected), null);
  await chat.deleteMessage(id, done.id);
  await retry(again);
  const third = await run(unexpected);
  await chat.deleteMessage(id, question.id);
  await approve(third);
  assert.equal((await run(unexpected)).answer.status, "stopped");
});

test("a tool's error is stored without its text", async () => {
  const model = modelOf([call("broken", { size: 1 }), say("Sorry.")]);
  assert.match(
    (await chat.answer(await (await newGroup()).ask("?"), model, agent)).parts,
    /"errorText":"The tool has failed."/,
  );
});

test("the model gets earlier results and the question's picture, but nothing deleted, shadowed or of a thread", async (t) => {
  const { id, ask, user, staff } = await newGroup();
  const first = await ask("First");
  await chat.answer(first, modelOf([call("lookUp", { size: 40_000 }), say("Found.")]), agent);
  await chat.deleteMessage(id, (await ask("hidden")).id);
  await ask("hidden", { thread: first.id });
  await chat.imposeSanction(staff, { kind: "shadow", reason: "Spam." });
  await (await connect(t, staff)).rest("POST", `/v1/conversations/${id}/messages`, { temp_id: "t", content: "hidden" });
  const file = await chat.upload(Buffer.from("%PDF-1.4"), {
    filename: "a.pdf",
    content_type: "application/pdf",
    as_user: user,
  });
  const model = modelOf([say("Seen.")]);
  await chat.answer(await ask("Second", { attachments: [file] }), model, agent);
  const prompt = JSON.stringify(model.prompts);
  assert.match(prompt, /First.*"r{40000}".*Found.*JVBERi0xLjQ=.*Second/);
  assert.doesNotMatch(prompt, /hidden/);
});

test("a model that never ends fills a bounded number of messages", async () => {
  const { id, ask } = await newGroup();
  function* endless() {
    for (;;) yield text("more ".repeat(1000));
  }
  await assert.rejects(chat.answer(await ask("?"), endless, agent), /at most 64 messages/);
  assert.equal((await newest(id)).answer.status, "failed");
});
