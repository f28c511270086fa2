// Whom a message is encrypted for when the log moves, has gaps, goes back, or is not held.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Stage, eventually } from "./support/stage.mjs";

/** Ana has written to a group with Bea. Caro is no member. */
async function begun(t) {
  const stage = await Stage.open(t);
  const [ana, bea, caro] = await Promise.all(["ana", "bea", "caro"].map((user) => stage.app(user)));
  const group = stage.group("ana", "bea");
  const first = await ana.say(group, "first");
  assert.equal(await bea.read(first), "first");
  return { stage, ana, bea, caro, group, first, held: stage.server.conversations.get(group) };
}

/** Nobody is told of what `work` commits. */
function unpushed({ server }, work) {
  const { sessions } = server;
  server.sessions = new Set();
  work();
  server.sessions = sessions;
}

function chatter(stage, conversation, count) {
  unpushed(stage, () => {
    for (let done = 0; done < count; done++) stage.server.commit(conversation, "bea", { content: "chatter" });
  });
}

/** Makes some commands fail as if their shard were down. Returns what ends it. */
function down({ server }, isDown) {
  const { intercept } = server;
  server.intercept = (...command) => (isDown(...command) ? { error: { code: "unavailable" } } : intercept(...command));
  return () => (server.intercept = intercept);
}

test("a member who leaves while keys are being claimed does not get the message's key", async (t) => {
  const { stage, ana, bea, caro, group } = await begun(t);
  stage.change(group, "joined", "caro");
  stage.lie = (route, answer, user) => {
    if (route !== "POST keys/claim" || user !== "ana") return undefined;
    stage.lie = () => undefined;
    stage.change(group, "left", "bea");
    const start = async (controller) => {
      await eventually("the leaving", () => ana.client.conversation(group).log.last.kind === "left");
      controller.enqueue(Buffer.from(JSON.stringify(answer)));
      controller.close();
    };
    return new Response(new ReadableStream({ start }));
  };
  const sent = await ana.say(group, "second");
  assert.deepEqual([await bea.read(sent), await caro.read(sent)], ["key_missing", "second"]);
});

test("a message waits for a gap that hides a joining, but not for one that cannot be filled", async (t) => {
  const { stage, ana, caro, group, held } = await begun(t);
  const up = down(stage, (type) => type === "history");
  unpushed(stage, () => stage.change(group, "joined", "caro"));
  const sending = ana.say(group, "second");
  await eventually("it to wait", () => ana.told.some(([name]) => name === "waiting") || held.events.length > 3);
  up();
  assert.equal(await caro.read(await sending), "second");

  chatter(stage, held, 3);
  held.floor = held.events.length;
  ana.client.conversation(group).log.heardOf(held.floor);
  assert.equal(await caro.read(await ana.say(group, "third")), "third");
});

for (const [what, count] of [
  ["shorter", 0],
  ["as long again", 10],
]) {
  test(`a member who joins after a restore reads, when the log is ${what}`, async (t) => {
    const { stage, ana, caro, group, held } = await begun(t);
    chatter(stage, held, 5);
    await ana.say(group, "lost");
    await ana.say(group, "lost too");
    await ana.close();
    held.events.length = 2;
    unpushed(stage, () => stage.change(group, "joined", "caro"));
    chatter(stage, held, count);
    const tab = await stage.app("ana", { profile: ana.profile });
    assert.equal(await caro.read(await tab.say(group, "restored")), "restored");
  });
}

for (const [what, count] of [
  ["the window", 300],
  ["what is fetched", 2_100],
]) {
  test(`an old copy of a profile uses no index again when its last message is beyond ${what}`, async (t) => {
    const { stage, ana, bea, group, held } = await begun(t);
    const profile = ana.profile.copy();
    const second = await ana.say(group, "second");
    await ana.close();
    chatter(stage, held, count);
    const third = await (await stage.app("ana", { profile })).say(group, "third");
    assert.notEqual(third.key_version, second.key_version);
    await eventually("it to be read", async () => (await bea.read(third)) === "third");
  });
}

test("a leaving beyond the window counts, and beyond what is fetched every member is announced", async (t) => {
  const { stage, ana, bea, group, held } = await begun(t);
  await ana.close();
  stage.change(group, "left", "bea");
  chatter(stage, held, 300);
  held.members.push("bea");
  const tab = await stage.app("ana", { profile: ana.profile });
  assert.equal(await bea.read(await tab.say(group, "second")), "key_missing");

  stage.change(group, "joined", "caro");
  await tab.say(group, "third");
  await tab.close();
  chatter(stage, held, 2_100);
  const later = await stage.app("ana", { profile: ana.profile });
  await later.say(group, "fourth");
  assert.ok(later.wasTold("devices", "bea") && later.wasTold("devices", "caro"));
});

test("a group whose shard is down does not hold up the keys of another", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const [broken, working] = [stage.group("ana", "bea"), stage.group("ana", "bea")];
  stage.isWithheld = () => true;
  const [stuck, wanted] = [await ana.say(broken, "stuck"), await ana.say(working, "wanted")];
  const up = down(stage, (type, data) => type === "conversation:members" && data.conversation_id === broken);
  stage.isWithheld = () => false;
  await eventually("the other key", async () => (await bea.read(wanted)) === "wanted");
  assert.equal(await bea.read(stuck), "key_missing");
  up();
  await eventually("the skipped key", async () => (await bea.read(stuck)) === "stuck");
});
