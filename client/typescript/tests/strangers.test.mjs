// What a user is told who cannot reach somebody.

import assert from "node:assert/strict";
import { test } from "node:test";

import { words } from "../../../web/elements/words/texts.js";
import { failureText, leftOutText } from "../src/views/index.js";
import { ok, refusal, stage } from "./support/app.mjs";
import { ANA, BRUNO, ME } from "./support/events.mjs";
import { until } from "./support/server.mjs";

const DAILY_LIMIT = { error: { code: "rate_limited", retry_after_ms: 5 * 3_600_000 } };

/** A group that was created with Ana and Bruno, of whom only Ana got in. */
async function created(t, { isAckLost = false } = {}) {
  const { open, connect, answers, server } = await stage(t);
  const client = await connect(await open());
  client.met({ user_id: BRUNO, name: "Bruno" });
  const told = [];
  client.on("leftOut", (userIds) => told.push(leftOutText(client, words, userIds)));
  answers["conversation:create"] = ({ conversation_id: id, temp_id }) => {
    const log = Object.assign(server.conversation(id, [ME, ANA]), { isGroup: true });
    const members = [
      { user_id: ME, role: "owner" },
      { user_id: ANA, role: "member" },
    ];
    const message = server.commit(log, ME, { kind: "created", name: "Us", members, temp_id });
    return isAckLost ? null : ok({ message });
  };
  const group = await client.groups.create("Us", [ANA, BRUNO]);
  await until("the group", () => group.exists);
  await client.request("ping");
  return { answers, client, group, told };
}

const failure = async (client, item) => {
  await until("the failure", () => item.state === "failed");
  return failureText(client, words, item).replace(/[\u2066-\u2069]/g, "");
};

for (const isAckLost of [false, true]) {
  test(`whoever creates a group is told once who was left out, ${isAckLost ? "without" : "with"} an ack`, async (t) => {
    const { told } = await created(t, { isAckLost });
    assert.equal(told.length, 1);
    assert.match(told[0], /^\W?Bruno\W? could not be added\. Send an invitation instead\.$/);
  });
}

test("an addition that leaves out all names them, unless the user may not add", async (t) => {
  const { answers, client, group } = await created(t);
  answers["conversation:add"] = () => refusal("forbidden");
  const item = await client.groups.add(group, [BRUNO]);
  assert.match(await failure(client, item), /^Bruno could not be added/);
  group.role = "member";
  assert.equal(await failure(client, item), words.errors.forbidden);
});

test("the daily limit of new people fails a first message or an addition, and the rest is sent", async (t) => {
  const { answers, client, group } = await created(t);
  answers["conversation:add"] = () => DAILY_LIMIT;
  answers["dm:send"] = ({ to }) => (to ? DAILY_LIMIT : undefined);
  const refused = [await client.send(client.direct(BRUNO), "hello"), await client.groups.add(group, [BRUNO])];
  const later = await client.send(group, "still here");
  await until("the later message", () => later.state === "sent");
  for (const item of refused) assert.match(await failure(client, item), /today's limit/);
});
