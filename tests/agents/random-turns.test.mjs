// People send bursts, edit, delete, stop, retry and decide, while webhooks repeat and come late, and agents die.

import assert from "node:assert/strict";
import { after, suite, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { readChunks } from "../../client/typescript/src/answers/chunks.js";
import { CANARIES, startProvider } from "./provider.mjs";
import { chat, connect, randomOf, until } from "./stage.mjs";
import { AgentProcess, KINDS, logOf, newTrip } from "./travel.mjs";

const STEPS = 30;
const provider = await startProvider();
after(provider.close);
const refused = (error) => assert.ok(["conflict", "forbidden", "not_found", "no_change"].includes(error.code), error);

/** Delivers each event at least once, until an agent has handled it. */
function relay(id, agents, below, options) {
  const [seen, deliveries] = [new Set(), []];
  async function deliver(event) {
    await sleep(below(4) ? 0 : below(1500));
    while (!(await agents[below(agents.length)].handle(event, options)));
  }
  return {
    deliveries,
    async poll() {
      for (const event of await logOf(id)) {
        if (seen.has(event.id) || !["message", "edit"].includes(event.kind)) continue;
        seen.add(event.id);
        for (let times = 1 + below(2); times > 0; times--)
          deliveries.push(
            deliver(event).then(
              () => null,
              (error) => error,
            ),
          );
      }
    },
  };
}

async function play(t, seed, agents, mayKill) {
  const below = randomOf(seed);
  const any = (list) => list[below(list.length || 1)];
  const trip = await newTrip(t, provider);
  const { id, user, staff, record } = trip;
  const clients = { [user]: trip.client, [staff]: await connect(t, staff) };
  record.beforeReply = record.beforeResult = () => sleep(below(600));
  const options = {
    overlap: any(["replace", "replace", "wait"]),
    keepFiltered: true,
    ...(seed % 3 === 0 && { approvers: [staff] }),
  };
  const webhooks = relay(id, agents, below, options);
  let flights = 0;
  const words = () => any([`book TP${++flights}`, `book TP${++flights}`, `search TP${++flights}`, "please"]);

  for (let step = 0; step < STEPS; step++) {
    const messages = (await logOf(id)).filter((it) => it.kind === "message" && it.deleted_at_ms === undefined);
    const [question, answer] = [false, true].map((is) =>
      any(messages.filter((it) => Boolean(it.answer) === is).slice(-2)),
    );
    const request = messages.findLast((it) => it.answer?.approvals?.some(({ decision }) => !decision));
    const send = () => trip.ask(words(), { as_user: below(5) ? user : staff });
    const decide = () => request && trip.decide(request, request.answer.approvals[0].approvers[0], below(5) > 0);
    const retry = () =>
      clients[user].rest("POST", `/v1/conversations/${id}/answers/${answer.id}/retries`, { temp_id: `r${step}` });
    const action = any([
      ...[send, send, send, decide, decide, decide, decide],
      () => send().then(send),
      () => question && chat.editMessage(id, question.id, { content: words(), as_user: question.sender_id }),
      () => question && !below(2) && chat.deleteMessage(id, question.id),
      () => question && chat.stopAnswer(id, question.id),
      () => answer && retry(),
    ]);
    await Promise.resolve(action()).catch(refused);
    await webhooks.poll();
    if (mayKill && step === STEPS / 2) any(agents).kill();
    await sleep(below(900));
  }
  assert.deepEqual((await Promise.all(webhooks.deliveries)).filter(Boolean), []);
  // A dead writer's answer is stored as interrupted.
  await until(async () => (await clients[user].rest("GET", `/v1/conversations/${id}/streams`)).streams.length === 0);
  check(await logOf(id), trip);
  return record.runs.filter((it) => it.name === "book").length;
}

function check(log, { record, frames }) {
  const answers = log.filter((it) => it.kind === "message" && it.answer);
  const byId = new Map(log.map((it) => [it.id, it]));
  const askerOf = (answer) => byId.get(answer.reply_to).sender_id;
  const story = log
    .map((it) =>
      [
        it.seq,
        it.kind,
        it.sender_id.slice(0, 4),
        it.message_seq ?? byId.get(it.reply_to)?.seq,
        it.content,
        it.answer?.status,
      ].join(" "),
    )
    .join("\n");
  const hasCrashed = answers.some((it) => it.answer.status === "interrupted");
  assert.deepEqual(record.refusals, [], story);
  assert.ok(!answers.some((it) => it.answer.status === "failed"), story);

  const approvals = log.filter(
    (it) => it.kind === "edit" && it.answer?.approvals?.[0].decision?.approved && !it.answer.retried_by,
  );
  for (const decision of approvals.filter((it) => it.sender_id === askerOf(it))) {
    const later = log.filter(
      (it) => it.kind === "message" && it.sender_id === decision.sender_id && it.seq < decision.seq,
    );
    assert.ok(
      later.every((it) => it.created_at_ms <= decision.answer.asked_at_ms),
      `${decision.seq} was overtaken\n${story}`,
    );
  }
  /** A repeated approval request has only its call's id, so look for the flight in the earlier messages too. */
  const flightOf = ({ reply_to, message_seq }) =>
    answers
      .filter((it) => it.reply_to === reply_to && it.seq <= message_seq)
      .flatMap((it) => readChunks(it.parts))
      .findLast((it) => it.toolName === "book" && it.input?.flight)?.input.flight;
  /**
   * Whether a person stopped an answer in this period, which can lose the result of a tool that needs no approval.
   * Silent stops are replacements, and do not count.
   */
  const wasStoppedBetween = (fromMs, toMs) =>
    answers.some(
      (it) => it.answer.status === "stopped" && !it.silent && fromMs <= it.created_at_ms && it.created_at_ms <= toMs,
    );
  for (const [index, { name, flight, key, atMs }] of record.runs.entries()) {
    const before = record.runs.slice(0, index);
    const earlier = before.findLast((it) => it.key === key);
    // The period begins with the model's call, because the tool's request can arrive after the stop was stored.
    assert.ok(
      !earlier || hasCrashed || (name === "search" && wasStoppedBetween(earlier.calledAtMs, atMs)),
      `${name} ${flight} ran twice under one key\n${story}`,
    );
    const granted = approvals.filter((it) => flightOf(it) === flight && it.created_at_ms <= atMs).length;
    const booked = before.filter((it) => it.name === "book" && it.flight === flight).length;
    assert.ok(name !== "book" || booked < granted, `${flight} was booked without an approval\n${story}`);
  }
  for (const question of log.filter((it) => it.kind === "message" && !it.answer && it.content)) {
    const covers = (it) => askerOf(it) === question.sender_id && it.answer.asked_at_ms >= question.created_at_ms;
    assert.ok(answers.some(covers), `${question.seq} has no answer\n${story}`);
  }
  const seen = JSON.stringify([frames, log]);
  assert.deepEqual(
    Object.values(CANARIES).filter((it) => seen.includes(it)),
    [],
  );
}

// Whether a seed books depends on timing, so all kinds of agent count together.
let bookings = 0;
after(() => assert.ok(bookings > 0, "no seed has booked"));

for (const kind of KINDS) {
  const agents = [1, 2].map(() => new AgentProcess(kind, provider));
  after(() => agents.forEach((it) => it.kill()));
  const [first, count] = [Number(process.env.FIRST_SEED ?? 0), Number(process.env.SEEDS ?? 6)];
  suite(kind, { concurrency: 15 }, () => {
    for (let seed = first; seed < first + count; seed++)
      test(`random turns keep the invariants, seed ${seed}`, async (t) => {
        const count = await play(t, seed, agents, seed % 6 === 5);
        bookings += count;
      });
  });
}
