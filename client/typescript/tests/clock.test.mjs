// Times that the server writes or compares go by its clock, whatever the device's says.

import assert from "node:assert/strict";
import { test } from "node:test";

import * as views from "../src/views/index.js";
import { DIRECT, directEvent, stage } from "./support/app.mjs";
import { ANA, BRUNO as AGENT, CONVERSATION, ME } from "./support/events.mjs";
import { asksApproval, calls, says, scriptedAgent, waitingFor } from "./support/scripted-agent.mjs";
import { until } from "./support/server.mjs";

const HOUR_MS = 3_600_000;

for (const aheadMs of [2 * HOUR_MS, -2 * HOUR_MS]) {
  const device = `on a device whose clock is ${aheadMs > 0 ? "behind" : "ahead"}`;

  test(`a mute lasts its time ${device}`, async (t) => {
    const serverMs = Date.now() + aheadMs;
    const { showing, keepsState } = await stage(t, { now_ms: serverMs });
    const { client, conversation } = await showing("one");
    keepsState();
    const message = directEvent(2, { created_at_ms: serverMs });
    const seen = () => [
      views.conversationView(client, DIRECT).getSnapshot().isMuted,
      views.deservesAlert(client, message),
      views.unreadView(client).getSnapshot(),
      client.badge,
    ];
    const muted_until_ms = views.mutedUntilMs(3_600, client);
    assert.ok(Math.abs(muted_until_ms - serverMs - HOUR_MS) < 60_000);
    await client.keep(conversation, { muted_until_ms });
    assert.deepEqual(seen(), [true, false, 0, 0]);
    await client.keep(conversation, { muted_until_ms: serverMs - 1 });
    assert.deepEqual(seen(), [false, true, 1, 1]);
  });

  test(`an answer and its request for approval last their time ${device}`, async (t) => {
    const serverMs = Date.now() + aheadMs;
    const { server, open, connect } = await stage(t, { now_ms: serverMs });
    const log = server.conversation(CONVERSATION, [ME, ANA, AGENT]);
    const agent = scriptedAgent(server, AGENT, server.commit(log, ME, { content: "Help" }));
    const client = await connect(await open());
    await until("the question", () => client.conversation(CONVERSATION)?.log.last);
    const last = async () => {
      await client.request("ping");
      return views.messagesView(client, CONVERSATION).getSnapshot().items.at(-1);
    };
    let index = 0;
    for (const [atMs, status, canDecide] of [
      [serverMs, "writing", true],
      [serverMs - HOUR_MS, "interrupted", false],
    ]) {
      const now = t.mock.method(Date, "now", () => atMs);
      agent.store(says("One"), { status: "continued", index: index++ });
      now.mock.restore();
      assert.equal((await last()).answer.status, status);
      const approval = waitingFor(ME, { expires_at_ms: atMs + 600_000 });
      agent.store([calls("refund", {}), asksApproval("refund")], { ...approval, index: index++ });
      assert.equal((await last()).shownAnswer.blocks.at(-1).approval.canDecide, canDecide);
    }
  });
}
