// What the app owns, and a team's open groups.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Log } from "../src/model/log.js";
import { revise } from "../src/model/revise.js";
import english from "../src/texts/en.json" with { type: "json" };
import { wordsOf } from "../src/texts/index.js";
import {
  conversationView,
  failureText,
  joinErrorText,
  marksOf,
  mayWriteTo,
  messageActions,
  openGroupsView,
  profileErrorText,
  roleChoices,
  saveProfile,
  searchInType,
} from "../src/views/index.js";
import { DIRECT, directEvent, ok, profiles, refusal, stage } from "./support/app.mjs";
import { ANA, BRUNO, CONVERSATION, ME } from "./support/events.mjs";
import { until } from "./support/server.mjs";

const words = wordsOf(english, { locale: "en" });
const user = { user_id: ME, name: "Me", team: "acme" };
const WELCOME = { user, locked_profile_fields: ["avatar_url"] };

test("locked and unchanged fields of a profile are not sent, and the locks are known offline", async (t) => {
  const { open, connect, answers } = await stage(t, WELCOME);
  const sent = [];
  answers["profile:set"] = (data) => sent.push(data) && ok({ ...user, ...data });
  const client = await connect(await open());
  const form = { name: "Me", avatar_url: "https://example.org/me.png" };
  await saveProfile(client, form);
  await saveProfile(client, { ...form, shares_presence: false });
  assert.deepEqual(sent, [{ shares_presence: false }]);
  const { features } = await open();
  assert.deepEqual([features.lockedProfileFields, features.browsesGroups], [["avatar_url"], true]);
});

test("a profile has the back end's data", async (t) => {
  const { open, connect, answers } = await stage(t);
  answers["profile:sync"] = profiles([{ user_id: ANA, name: "Ana", app_data: { verified: true } }]);
  const client = await connect(await open());
  await until("the badge", () => client.profileOf(ANA)?.app_data?.verified);
  assert.equal(client.features.browsesGroups, false);
});

test("an error's text names what was refused: a name, a picture or a new chat", async (t) => {
  const text = (change, kind) => profileErrorText(words, { code: "forbidden", moderation: kind && { kind } }, change);
  assert.equal(text({ name: "Support" }, "refused"), english.nameRefused);
  assert.equal(text({ name: "Ana" }, "sanctioned"), english.profileSanctioned);
  assert.equal(text({ avatar_url: "https://example.org/me.png" }), english.pictureRefused);
  const { open, connect, answers } = await stage(t);
  answers["dm:send"] = () => refusal("not_found");
  const client = await connect(await open());
  const item = await client.send(client.direct(BRUNO), "Hello");
  await until("the refusal", () => item.reason);
  assert.equal(failureText(client, words, item), english.readOnly.not_opened);
});

test("a locked message cannot be changed and stays locked, and forwarded copies are not locked", async (t) => {
  const { client, conversation } = await (await stage(t)).showing("Hello");
  const chat = { ...conversationView(client, DIRECT).getSnapshot(), may: { moderate: true } };
  const offered = (fields) => {
    const may = messageActions(client, chat, client.excerpt(conversation, [directEvent(2, fields)]).at(-1));
    return ["edit", "delete", "forward"].filter((it) => may[it]).join(" ");
  };
  assert.deepEqual(
    [ME, ANA].map((sender_id) => offered({ sender_id })),
    ["edit delete forward", "delete forward"],
  );
  for (const sender_id of [ME, ANA]) assert.equal(offered({ sender_id, locked: true }), "forward");
  const offer = directEvent(2, { sender_id: ME, locked: true });
  assert.equal(revise(offer, directEvent(3, { kind: "edit" }), ME).locked, true);
  client.stop();
  assert.equal((await client.edit(conversation, offer, "less")).data.locked, undefined);
  assert.equal((await client.forward(conversation, offer, { content: "copy", locked: true })).data.locked, undefined);
});

test("a group that the app owns offers no transfer of ownership", () => {
  const roles = (app_owned) =>
    roleChoices({ mayAs: () => true, settings: { app_owned } }, "member").map((it) => it.role);
  assert.deepEqual([roles(false), roles(true)], [["owner", "admin"], ["admin"]]);
});

test("a search in one type skips a bounded number of pages of other types", async () => {
  const client = { conversation: (type) => ({ settings: { type }, log: new Log(ME) }), outgoing: () => [] };
  const search = async (page = 1) => ({ hits: [{ conversation_id: page === 7 ? "dm" : "order" }], next: page + 1 });
  assert.deepEqual(await searchInType(client, { type: "dm" }, search), { hits: [], next: 6 });
  assert.deepEqual(await searchInType(client, { type: "dm", cursor: 6 }, search), await search(7));
  assert.deepEqual(await searchInType(client, {}, search), await search(1));
});

function browsing(t, client, options) {
  const view = openGroupsView(client, options);
  t.after(view.subscribe(() => {}));
  return { now: view.getSnapshot, is: (state) => until(state, () => view.getSnapshot().state === state) };
}

test("open groups are fetched in bulk once online, sorted, and filtered without a request", async (t) => {
  const { open, connect, answers } = await stage(t, WELCOME);
  const all = Array.from({ length: 520 }, (_, n) => ({
    conversation_id: `${n + 1}`,
    name: `Café ${999 - n}`,
    members: 1,
    ...(n % 2 === 1 && { type: "room" }),
  }));
  let requests = 0;
  answers["group:browse"] = ({ after = 0, limit }) => {
    const rest = all.slice(Number(after));
    return ++requests === 11
      ? refusal("forbidden")
      : ok({ groups: rest.slice(0, limit), has_more: rest.length > limit });
  };
  const client = await open();
  const { now, is } = browsing(t, client, { type: "room" });
  await is("offline");
  await connect(client);
  await is("ready");
  assert.deepEqual([now().items.length, now().items[0].name, now().hasMore], [250, "Café 500", true]);
  now().setFilter("cafe 480");
  assert.deepEqual([now().items, requests], [[], 10]);
  now().loadMore();
  await is("failed");
  now().loadMore();
  await is("ready");
  assert.deepEqual([now().items.map((it) => it.id), now().hasMore, requests], [["520"], false, 12]);
});

test("a refused join is shown at its group, and leaves nothing in the list", async (t) => {
  const { open, connect, answers } = await stage(t, WELCOME);
  answers["group:browse"] = () =>
    ok({ groups: [{ conversation_id: CONVERSATION, name: "Board", members: 2 }], has_more: false });
  let joins = 0;
  answers["conversation:join"] = () => ++joins && refusal("forbidden");
  const client = await connect(await open());
  const { now, is } = browsing(t, client);
  await is("ready");
  assert.deepEqual(await Promise.all([now().enter(CONVERSATION), now().enter(CONVERSATION)]), [null, null]);
  assert.equal(joinErrorText(words, now().items[0].refusal), english.joinForbidden);
  assert.deepEqual([joins, client.list(), client.unsent], [1, [], []]);
});

test("guests, bots and disabled accounts are marked, and offered only what works", async (t) => {
  const { open, connect, answers } = await stage(t, WELCOME);
  const users = [
    { user_id: ANA, name: "Ana", external: true },
    { user_id: BRUNO, name: "Bruno", external: true, bot: true, disabled: true },
  ];
  answers["profile:sync"] = profiles(users);
  const client = await connect(await open());
  await until("the profiles", () => [ANA, BRUNO].map((id) => client.profileOf(id)).every(Boolean));
  const group = (team) => ({ isGroup: true, mayAs: () => true, settings: { team } });
  const marks = (team) => [ME, ANA, BRUNO].map((id) => marksOf(client, group(team), id).join(" "));
  assert.deepEqual(marks("acme"), ["", "guest", "bot disabledAccount"]);
  assert.deepEqual(marks("theirs"), ["guest", "", "bot disabledAccount"]);
  assert.equal(mayWriteTo(client, ANA), false);
  const roles = (present) => roleChoices(group("acme"), present, { client, userId: ANA }).map((it) => it.role);
  assert.deepEqual([roles("member"), roles("admin")], [[], ["member"]]);
});

test("`keeps_record` removes edit, delete and timer actions, and a former member cannot forward", async (t) => {
  const { client, conversation } = await (await stage(t)).showing("Hello");
  const message = client.excerpt(conversation, [directEvent(2, { sender_id: ME })]).at(-1);
  const offered = () => {
    const chat = conversationView(client, DIRECT).getSnapshot();
    const may = { ...messageActions(client, chat, message), ...chat.may };
    return ["edit", "delete", "setTimer", "forward"].filter((it) => may[it]).join(" ");
  };
  assert.equal(offered(), "edit delete setTimer forward");
  conversation.settings.keeps_record = true;
  assert.equal(offered(), "forward");
  conversation.leftSeq = 3;
  assert.equal(offered(), "");
});
