import assert from "node:assert/strict";
import { test } from "node:test";

import { memoryStorage } from "../src/index.js";
import { profiles, stage } from "./support/app.mjs";
import { ANA, BRUNO, CONVERSATION as GROUP, ME } from "./support/events.mjs";
import { until } from "./support/server.mjs";

const PROFILE = { user_id: ANA, name: "Ana", avatar_url: "https://example.org/ana.png" };

test("a profile is cached for offline use, stays the same object, and is removed if its user is erased", async (t) => {
  const { open, connect, answers, stored } = await stage(t);
  answers["profile:sync"] = profiles([PROFILE]);
  const first = await connect(await open());
  await until("it is fetched", () => first.profileOf(ANA));
  first.met({ user_id: 7, name: "Seven" });
  await first.stop();

  const client = await open();
  const profile = client.profileOf(ANA);
  assert.deepEqual([profile, client.nameOf(7)], [PROFILE, "Seven"]);
  await connect(client);
  assert.equal(client.profileOf(ANA), profile);

  await client.stop();
  answers["profile:sync"] = profiles([]);
  await connect(client);
  await client.stop();
  assert.deepEqual([client.profileOf(ANA), client.nameOf(7)], [{ user_id: ANA }, "Seven"]);
  assert.doesNotMatch(stored(), /Ana|ana\.png/);
});

test("cached names keep the format of 0.2.0, and a large group does not evict a peer's name", async (t) => {
  const key = `tertulia.names.${ME}`;
  const entries = new Map([[key, JSON.stringify([[ANA, "Ana"]])]]);
  const client = await (await stage(t)).open({ storage: memoryStorage(entries) });
  client.direct(ANA);
  for (let n = 0; n < 1500; n++) client.met({ user_id: `member-${n}`, name: `Member ${n}` });
  await client.stop();
  const names = new Map(JSON.parse(entries.get(key)));
  assert.deepEqual([names.size, names.get(ANA)], [1000, "Ana"]);
});

test("a stranger's profile is fetched whole after the first message of each side, and only then", async (t) => {
  const { open, connect, answers, server } = await stage(t);
  const client = await connect(await open());
  const conversation = client.direct(ANA);
  client.show(conversation);
  client.met({ user_id: ANA, name: "From the app" });
  await until("the first answer", () => client.nameOf(ANA) && server.heardOf("profile:sync").length === 1);
  await client.request("ping");
  assert.equal(client.nameOf(ANA), "From the app");

  answers["profile:sync"] = profiles([PROFILE]);
  await client.send(conversation, "one");
  await until("her name", () => client.nameOf(ANA) === "Ana");
  answers["profile:sync"] = profiles([{ ...PROFILE, app_data: { age: 30 } }]);
  server.write(ANA, ME, "two");
  await until("the rest", () => client.profileOf(ANA).app_data);
  assert.deepEqual(server.heardOf("profile:sync").at(-1).data.users, [{ user_id: ANA }]);

  server.heard.length = 0;
  server.write(ANA, ME, "three");
  await client.send(conversation, "four");
  await until("the messages", () => conversation.log.lastSeq === 4);
  client.nameOf(ANA);
  await client.request("ping");
  assert.deepEqual(server.heardOf("profile:sync"), []);
});

test("a request for a member's profile names the group", async (t) => {
  const { open, connect, server } = await stage(t);
  const client = await connect(await open());
  const group = server.conversation(GROUP, [ME, ANA, BRUNO]);
  server.commit(group, ME, { kind: "created", name: "Us", members: [{ user_id: ME }, { user_id: BRUNO }] });
  await until("the group", () => client.conversation(GROUP)?.isGroup && client.isCaughtUp);
  client.nameOf(BRUNO);
  await until("the request", () => server.heardOf("profile:sync").length > 0);
  assert.deepEqual(server.heardOf("profile:sync")[0].data.conversation_ids, [GROUP]);
});
