// What the model gets, what readers get, and messages that overlap, through real provider packages in Node and Python.

import assert from "node:assert/strict";
import { after, suite, test } from "node:test";

import { CANARIES, startProvider, textOf } from "./provider.mjs";
import { chat, until } from "./stage.mjs";
import { AgentProcess, KINDS, logOf, newTrip } from "./travel.mjs";

const provider = await startProvider();
after(provider.close);

/** Holds the provider's next reply or result until it is released. */
function hold(record, name) {
  const [reached, released] = [Promise.withResolvers(), Promise.withResolvers()];
  record[name] = () => {
    delete record[name];
    reached.resolve();
    return released.promise;
  };
  return { reached: reached.promise, release: released.resolve };
}

for (const kind of KINDS) {
  const agent = new AgentProcess(kind, provider);
  after(() => agent.kill());

  /** `say` resolves with the last answer's message. */
  async function start(t, options) {
    const trip = await newTrip(t, provider);
    const handle = async (event, more) => {
      await agent.handle(event, { ...options, ...more });
      return (await trip.answers()).at(-1);
    };
    t.after(async () => {
      assert.deepEqual(trip.record.refusals, []);
      const seen = JSON.stringify([trip.frames, await logOf(trip.id)]);
      assert.deepEqual(
        Object.values(CANARIES).filter((it) => seen.includes(it)),
        [],
      );
    });
    const prompt = () => trip.record.prompts.at(-1).map(textOf).join("\n");
    const statuses = async () => (await trip.answers()).map((it) => it.answer.status);
    return { ...trip, handle, prompt, statuses, say: async (text, more) => handle(await trip.ask(text, more)) };
  }

  suite(kind, { concurrency: 3 }, () => {
    test("the model gets its reasoning and filtered results back, but only for the same asker", async (t) => {
      const { say, handle, decide, prompt, record, staff } = await start(t, { keepFiltered: true });
      await say("search TP1");
      assert.equal((await handle(await decide(await say("book TP1")))).content, "Done.");
      await say("hello");
      assert.match(prompt(), new RegExp(CANARIES.fare));
      await say("And me?", { as_user: staff });
      assert.match(prompt(), /\[from: id "[\w-]+"\]\s*search TP1.*book of TP1 done.*And me/s);
      assert.doesNotMatch(JSON.stringify(record.prompts.at(-1)), /canary/);
    });

    test("an approved call runs even if an earlier step used the same call id", async (t) => {
      const { say, handle, decide, record } = await start(t);
      assert.equal((await handle(await decide(await say("search TP700")))).content, "Done.");
      assert.deepEqual(
        record.runs.map((it) => it.name),
        ["search", "book"],
      );
    });

    test("after a stop while the model reasons, the next prompt has no empty message", async (t) => {
      const { ask, say, handle, record, id } = await start(t);
      const [reply, question] = [hold(record, "beforeReply"), await ask("hello")];
      const stopped = handle(question);
      await reply.reached;
      await chat.stopAnswer(id, question.id);
      await stopped;
      assert.equal((await say("hello again")).answer.status, "done");
    });

    test("memory that is filtered out or has an unknown secret is left out of the next prompt", async (t) => {
      const { say, ask, handle, prompt, record } = await start(t, { memorySecrets: ["the first secret"] });
      await say("search TP1");
      await handle(await ask("hello"), { memorySecrets: ["the second secret", "the first secret"] });
      assert.match(JSON.stringify(record.prompts.at(-1)), new RegExp(CANARIES.reasoning));
      assert.doesNotMatch(prompt(), /canary/);
      await handle(await ask("hello"), { memorySecrets: ["only a third secret"] });
      assert.doesNotMatch(JSON.stringify(record.prompts.at(-1)), /canary/);
    });

    test("a new API key keeps the memory", async (t) => {
      const { say, ask, record } = await start(t);
      await say("search TP1");
      const next = new AgentProcess(kind, provider, { TERTULIA_API_KEY: "tertulia_next" });
      t.after(() => next.kill());
      await next.handle(await ask("hello"));
      assert.match(JSON.stringify(record.prompts.at(-1)), new RegExp(`${CANARIES.reasoning}.*hello`));
    });

    test("a second message replaces the running answer, and only one request can be approved", async (t) => {
      const { ask, handle, decide, statuses, record, rows } = await start(t);
      const reply = hold(record, "beforeReply");
      const first = handle(await ask("book TP1"));
      await reply.reached;
      const waiting = await handle(await ask("please"));
      await first;
      assert.deepEqual(await statuses(), ["stopped", "waiting"]);
      await until(() => rows().at(-1).answer?.status === "waiting" && rows().at(-2).answer.isReplaced);
      await handle(await decide(waiting));
      assert.equal(record.runs.length, 1);
    });

    test("a replaced answer waits for its running tool, and the turn keeps one idempotency key", async (t) => {
      const { ask, handle, say, prompt, record } = await start(t);
      const result = hold(record, "beforeResult");
      const first = handle(await ask("search TP1"));
      await result.reached;
      const second = handle(await ask("quickly"));
      const reply = hold(record, "beforeReply");
      result.release();
      await Promise.all([first, second]);
      reply.release();
      assert.match(JSON.stringify(record.prompts), /earlier tool call: search/);
      await say("search TP1");
      const keys = record.runs.map((it) => it.key);
      assert.deepEqual([keys.length, keys[0] === keys[1], keys[0] === keys[2]], [3, true, false], prompt());
    });

    test("with `overlap: wait`, all messages sent during an answer get one further answer", async (t) => {
      const { ask, handle, statuses, prompt, record } = await start(t, { overlap: "wait" });
      const reply = hold(record, "beforeReply");
      const first = handle(await ask("one"));
      await reply.reached;
      const others = [await ask("two"), await ask("three")].map((it) => handle(it));
      reply.release();
      await Promise.all([first, ...others]);
      assert.deepEqual(await statuses(), ["done", "done"]);
      assert.match(prompt(), /one\nHere are a few words.\ntwo\s*three/);
    });

    test("the asker's next message cancels their own approval request, but not one for staff", async (t) => {
      const { ask, say, handle, decide, record, rows, staff, id, user } = await start(t);
      const ended = await say("book TP1");
      const question = await ask("No, book TP2");
      await assert.rejects(decide(ended), /written again/);
      await until(
        () =>
          rows()
            .find((it) => it.answer)
            ?.shownAnswer.blocks.at(-1).approval.state === "expired",
      );
      const ofStaff = await handle(question, { approvers: [staff] });
      await say("hello");
      await handle(await decide(ofStaff, staff));
      const edited = await ask("book TP3");
      const replaced = await handle(edited, { approvers: [staff] });
      await chat.editMessage(id, edited.id, { content: "book TP4", as_user: user });
      await assert.rejects(decide(replaced, staff), /written again/);
      assert.deepEqual(
        record.runs.map((it) => it.flight),
        ["TP2"],
      );
    });

    test("two approved requests for the same call in one turn run the tool once", async (t) => {
      const { ask, handle, decide, record, id, user } = await start(t);
      const [first, second] = [await ask("hello"), await ask("book TP1")];
      const requests = [await handle(second)];
      requests.push(await handle(await chat.editMessage(id, first.id, { content: "book TP1", as_user: user })));
      for (const request of requests.reverse()) {
        const { content, parts } = await handle(await decide(request));
        assert.equal(content, "Done.");
        assert.match(parts, /book of TP1 done/);
      }
      assert.equal(record.runs.length, 1);
    });

    test("the model still gets a tool's result after a retry that has written nothing", async (t) => {
      const { ask, say, handle, decide, prompt, client, id } = await start(t);
      const question = await ask("book TP1");
      const done = await handle(await decide(await handle(question)));
      await chat.deleteMessage(id, question.id);
      await client.rest("POST", `/v1/conversations/${id}/answers/${done.id}/retries`, { temp_id: "retry" });
      assert.equal((await handle((await logOf(id)).at(-1))).answer.status, "stopped");
      await say("Is it booked?");
      assert.match(prompt(), /book of TP1 done/);
    });

    test("an approved tool that finishes after a stop has its result stored", async (t) => {
      const { say, handle, decide, prompt, record, client, conversation, answerWith } = await start(t);
      const result = hold(record, "beforeResult");
      const going = handle(await decide(await say("book TP1")));
      await result.reached;
      await client.answers.stop(conversation, await answerWith("writing"));
      // The model's next step never ends, so only the stop ends the answer.
      record.beforeReply = () => new Promise(() => {});
      await new Promise((resolve) => setTimeout(resolve, 1500));
      result.release();
      assert.equal((await going).answer.status, "stopped");
      delete record.beforeReply;
      assert.equal((await say("book TP1")).answer.status, "done");
      assert.match(prompt(), /book of TP1 done/);
    });

    test("after an edit, the prompt keeps only later tool results and other people's messages", async (t) => {
      const { ask, say, handle, decide, prompt, id, user, staff } = await start(t);
      const question = await ask("I travel to Rome");
      await handle(question);
      await say("Which museums?");
      await handle(await decide(await say("book TP1")));
      await ask("Have a good trip", { as_user: staff });
      await handle(await chat.editMessage(id, question.id, { content: "I travel to Paris", as_user: user }));
      assert.match(prompt(), /book of TP1 done.*good trip.*Paris$/s);
      await say("And then?");
      assert.match(prompt(), /Paris.*few words.*book of TP1 done.*good trip.*And then\?$/s);
      assert.doesNotMatch(prompt(), /Rome|museums/);
    });

    test("the model gets earlier files, and nothing from before the asker joined", async (t) => {
      const { say, prompt, id, user } = await start(t);
      const upload = (filename, content_type, data) => chat.upload(data, { filename, content_type, as_user: user });
      const notes = await upload("notes.txt", "text/plain", Buffer.from("\ufeffSeat 12Ä", "utf16le"));
      await say("passport 123", {
        attachments: [await upload("a.pdf", "application/pdf", Buffer.from("%PDF-1.4")), notes],
      });
      await say("Which seat?");
      assert.match(prompt(), /<file>.*Seat 12Ä.*Which seat/s);
      await chat.addMembers(id, [`new-${user}`]);
      await say("A summary?", { as_user: `new-${user}` });
      assert.equal(prompt(), "A summary?");
    });

    test("a long conversation stays within the budget, and a deletion invalidates its summary", async (t) => {
      const { ask, say, handle, prompt, record, id } = await start(t, { contextTokens: 20_000, keepFiltered: true });
      record.offers = 5000;
      for (const flight of [1, 2, 3, 4, 5]) assert.equal((await say(`search TP${flight}`)).answer.status, "done");
      const [facts, options] = [[], { summarize: true, history: 4 }];
      for (const fact of [1, 2, 3, 4]) await handle((facts[fact] = await ask(`fact ${fact}`)), options);
      assert.match(prompt(), /^\[summary of earlier messages\]\nFacts: fact 1\b.*fact 4$/s);
      await chat.deleteMessage(id, facts[1].id);
      await handle(await ask("Well?"), options);
      assert.match(prompt(), /fact 2/);
      assert.doesNotMatch(prompt(), /fact 1/);
    });

    test("an answer that was cut off is shown as cut off, and can be retried", async (t) => {
      const { say, rows } = await start(t);
      await say("Do I need a visa?");
      await until(() => rows().at(-1).shownAnswer?.status === "cutOff" && rows().at(-1).shownAnswer.canRetry);
    });

    test("erasing the asker deletes their answers, also one that is being written", async (t) => {
      const { ask, say, handle, decide, record, statuses, id, staff } = await start(t);
      await say("hello");
      await chat.addMembers(id, [`ana-${staff}`]);
      const as_user = `ana-${staff}`;
      await handle(await decide(await say("book TP123", { as_user }), as_user));
      const reply = hold(record, "beforeReply");
      const writing = handle(await ask("book TP456", { as_user }));
      await reply.reached;
      await chat.eraseUser(as_user);
      await until(async () => (await chat.getErasure(as_user)).state === "done");
      reply.release();
      await writing;
      assert.deepEqual(await statuses(), ["done"]);
      assert.doesNotMatch(JSON.stringify(await logOf(id)), /TP\d{3}\b/);
    });
  });
}
