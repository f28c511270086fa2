import assert from "node:assert/strict";
import { test } from "node:test";

import { memoryStorage } from "../src/index.js";
import { profiles, stage } from "./support/app.mjs";
import { ANA, ME } from "./support/events.mjs";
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
