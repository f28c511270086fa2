// Runs the table of support/derived.mjs against the views. Also tests unfinished input, and data that is needed
// offline.

import assert from "node:assert/strict";
import { test } from "node:test";

import { words } from "../../../web/elements/words/texts.js";
import { memoryStorage } from "../src/index.js";
import * as views from "../src/views/index.js";
import { OTHER_HIT, RULES, SEARCHED, SECRET, check, prepare } from "./support/derived.mjs";
import { FakeEncryption, sealed } from "./support/encryption.mjs";
import { until } from "./support/server.mjs";
import { ANA, MEI, OMAR, World } from "./support/world.mjs";

async function begin(t) {
  const [world, entries] = [await World.start(), new Map()];
  t.after(() => world.stop());
  const open = (options) => world.server.client(t, ANA, { storage: memoryStorage(entries), ...options });
  const connect = async (options) => {
    const client = await open(options);
    client.start();
    await until("the list", () => client.isCaughtUp);
    return client;
  };
  const watch = (view) => (t.after(view.subscribe(() => {})), view);
  const show = async (client, { id, events }) => {
    t.after(views.showing(client, id));
    const view = watch(views.messagesView(client, id));
    await until("the messages", () => client.conversation(id).log.events.length >= Math.min(50, events.length));
    return (text) => view.getSnapshot().items.findLast((it) => it.text === text);
  };
  return { world, open, connect, watch, show, stored: () => JSON.stringify([...entries]) };
}

for (const rule of RULES) {
  test(`the rule "${rule}" holds for all that the views derive from a message`, async (t) => {
    const { world, connect, watch } = await begin(t);
    const group = prepare(world);
    const client = await connect();
    let alert;
    client.on("message", (message) => views.deservesAlert(client, message) && (alert = message));
    const row = () =>
      views
        .listView(client)
        .getSnapshot()
        .items.find((it) => it.id === group.id);
    const shows = (message) => SECRET.test(message?.type === "line" || !message ? "" : views.summaryOf(words, message));
    await check(world, group, rule, {
      alerted: () => until("the alert", () => alert?.mentions),
      async typing(isOn) {
        await until("Mei", () => row().typing.includes(MEI) === isOn);
        return row().typing.includes(OMAR) ? "Omar" : "";
      },
      list() {
        const isAlerted = Boolean(alert) && !views.isAlertOver(client, alert);
        return {
          ...{ row: shows(row().preview), mention: row().mentions > 0, count: row().unread > 0 },
          badge: views.unreadView(client).getSnapshot() > 0,
          ...{ alert: isAlerted, alertText: isAlerted && SECRET.test(views.summaryOfEvent(client, words, alert)) },
        };
      },
      async search() {
        const { hits } = await views.searchInType(client, {}, () => client.search.messages(SEARCHED));
        assert.match(JSON.stringify(hits), new RegExp(OTHER_HIT));
        return SECRET.test(JSON.stringify(hits));
      },
      async chat() {
        t.after(views.showing(client, group.id));
        const [messages, bar] = [views.messagesView, views.pinnedBarView].map((it) => watch(it(client, group.id)));
        await client.request("ping");
        const { items } = messages.getSnapshot();
        return {
          bubble: items.some((it) => it.sender === OMAR && shows(it)),
          quote: items.some((it) => shows(it.quoted)),
          pin: shows(bar.getSnapshot()?.message),
          spoken: Boolean(alert) && SECRET.test(views.summaryOfEvent(client, words, alert)),
        };
      },
    });
  });
}

test("a muted chat alerts only for a mention, and a blocked member's mention does not", async (t) => {
  const { world, connect } = await begin(t);
  const group = prepare(world);
  const [client, alerts] = [await connect(), []];
  client.on("message", (message) => views.deservesAlert(client, message) && alerts.push(message.content));
  world.keep(group, { muted_until_ms: Date.now() + 60_000 });
  world.block(OMAR);
  world.say(group, MEI, "plain");
  for (const sender of [OMAR, MEI]) world.say(group, sender, { content: sender, mentions: [ANA] });
  await until("the messages", () => client.conversation(group.id).log.lastSeq === 4);
  assert.deepEqual(alerts, [MEI]);
});

test("pinned and old quoted messages are stored, and the copies are removed with their messages", async (t) => {
  const { world, open, connect, watch, show, stored } = await begin(t);
  const group = world.group("Site");
  const [code, plan, quoted] = ["Door 4711", "The plan", "A question"].map((it) => world.say(group, OMAR, it));
  const timed = world.say(group, OMAR, { content: "Soon gone", timer: { after_s: 3600, from: "sending" } });
  for (const message of [timed, plan, code]) world.pin(group, message);
  for (let n = 0; n < 260; n++) world.say(group, MEI, `Filler ${n}`);
  world.say(group, ANA, { content: "Yes", reply_to: quoted.id });
  const before = await connect();
  await show(before, group);
  watch(views.pinnedBarView(before, group.id));
  await until("the copies", () => before.conversation(group.id).copies.length === 3);
  await before.stop();
  assert.doesNotMatch(stored(), /Soon gone/);

  const client = await open();
  const rowWith = await show(client, group);
  const [bar, list] = [views.pinnedBarView, views.pinsView].map((it) => watch(it(client, group.id)));
  assert.deepEqual([bar.getSnapshot().message.text, rowWith("Yes").quoted.text], ["Door 4711", "A question"]);
  const { items, isLoading, error } = list.getSnapshot();
  assert.deepEqual(
    [items.flatMap((it) => it.text ?? []), isLoading, error.code],
    [["Door 4711", "The plan"], false, "lost"],
  );

  await views.togglePin(client, client.conversation(group.id), rowWith("Yes"));
  assert.deepEqual([bar.getSnapshot().message.text, rowWith("Yes").isPinned], ["Yes", true]);
  await views.togglePin(client, client.conversation(group.id), rowWith("Yes"));
  assert.deepEqual([bar.getSnapshot().message.text, rowWith("Yes").isPinned], ["Door 4711", false]);
  await client.stop();

  // No view is open when these arrive.
  world.about(group, OMAR, code, { kind: "delete" });
  world.about(group, OMAR, plan, { kind: "edit", content: "A better plan" });
  const later = await connect();
  await until("the events", () => later.conversation(group.id).log.lastSeq === group.events.length);
  await later.stop();
  assert.deepEqual(
    ["Door 4711", "The plan", "A better plan"].map((it) => stored().includes(it)),
    [false, false, true],
  );
});

test("an unsaved edit survives Reply, another edit and a restart", async (t) => {
  const { world, open, connect, watch, show } = await begin(t);
  const group = world.group("Site");
  for (const text of ["one", "two"]) world.say(group, ANA, text);
  const before = await connect();
  const rowWith = await show(before, group);
  const composer = watch(views.composerView(before, group.id));
  const { edit, reply, setText, cancel } = composer.actions;
  const state = (it = composer) => [it.getSnapshot().text, it.getSnapshot().editing?.text];

  edit(rowWith("one"));
  reply(rowWith("two"));
  assert.deepEqual(state(), ["", undefined], "an unchanged text is no draft");
  edit(rowWith("one"));
  setText("one, better");
  edit(rowWith("one"));
  assert.deepEqual(state(), ["one, better", "one"]);
  edit(rowWith("two"));
  setText("two, better");
  reply(rowWith("one"));
  assert.deepEqual(state(), ["two, better\none, better", undefined]);
  setText("");
  edit(rowWith("one"));
  setText("never mind");
  cancel();
  edit(rowWith("two"));
  setText("two, at last");
  composer.save();
  await before.stop();

  const client = await open();
  const restored = watch(views.composerView(client, group.id));
  assert.deepEqual(state(restored), ["two, at last", "two"]);
  await restored.actions.send();
  assert.deepEqual(
    [client.outgoing(client.conversation(group.id))[0].type, client.conversation(group.id).draftDetails],
    ["dm:edit", {}],
  );
});

test("an unsaved edit of an encrypted message is stored only if the encryption allows it", async (t) => {
  const { world, connect, watch, show, stored } = await begin(t);
  const group = world.group("Site");
  const message = world.say(group, ANA, sealed("one"));
  const encryption = new FakeEncryption();
  const attach = encryption.attach.bind(encryption);
  const writing = (_conversation, _type, data) => (data.draft ? assert.fail("it is secret") : data);
  encryption.attach = (...all) => ({ ...attach(...all), writing });
  const client = await connect({ encryption });
  const rowWith = await show(client, group);
  await encryption.decrypt(message);
  const composer = watch(views.composerView(client, group.id));
  composer.actions.edit(rowWith("one"));
  composer.actions.setText("a secret");
  composer.save();
  await client.stop();
  assert.deepEqual([composer.getSnapshot().text, stored().includes("a secret")], ["a secret", false]);
});

test("mentions in a poll or a place are sent, and a URL in a place's name becomes its link", async (t) => {
  const { world, connect, watch, show } = await begin(t);
  const group = prepare(world);
  const client = await connect();
  await show(client, group);
  await until("the members", () => client.conversation(group.id).members);
  const { sendApart } = watch(views.composerView(client, group.id)).actions;
  await sendApart(views.pollMessage({ question: "@Omar @all, which?", options: ["a", "b"] }));
  await sendApart(views.placeMessage({ name: "With @Mei" }));
  await until("both", () => group.events.length === 3);
  assert.deepEqual(
    group.events.slice(1).map((it) => [it.mentions, it.mentions_all]),
    [
      [[OMAR], true],
      [[MEI], undefined],
    ],
  );

  const link = `https://maps.example/${"x".repeat(300)}`;
  const [pasted, position] = [{ name: `The gate ${link}` }, { latitude: 1, longitude: 2 }];
  assert.ok(views.placeMessage(pasted).content.endsWith(link));
  assert.equal(views.mapsLinkOf(pasted, "android"), link);
  assert.deepEqual(views.placeTexts(words, pasted), {
    title: "The gate",
    coordinates: "",
    action: "Open maps.example",
    links: [],
  });
  assert.deepEqual(views.placeTexts(words, { ...pasted, position }).links, [link]);
});

test("a thread's link has the last three people who replied, without blocked ones", async (t) => {
  const { world, connect, show } = await begin(t);
  const group = world.group("Site");
  const first = world.say(group, ANA, "Who comes?");
  for (const sender of [ANA, MEI, OMAR, MEI]) world.reply(group, sender, first, "Me");
  const client = await connect();
  const rowWith = await show(client, group);
  assert.deepEqual(rowWith("Who comes?").repliers, [MEI, OMAR, ANA]);
  client.blocks.apply({ user_id: OMAR, blocked: true });
  assert.deepEqual(rowWith("Who comes?").repliers, [MEI, ANA]);
});
