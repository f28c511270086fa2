// The people, rows and bytes that Eve can cause are bounded, by the limits that cluster.toml states. See README.md.
//
//   node bounds.mjs minute    every move that can add a row stops at a limit for each minute
//   node bounds.mjs day       the daily limits hold. The cluster's `limits.window_ms` must be short

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { HAS_TEAMS, IS_CLOSED } from "./cluster.mjs";
import { Eve } from "./eve.mjs";
import { newAddress, newUlid } from "./ids.mjs";
import { MOVES } from "./moves.mjs";
import { perform } from "./operations.mjs";
import { STEPS, setUp } from "./others.mjs";
import { World, newTempId } from "./world.mjs";

const STATED = readFileSync(new URL("../../cluster.toml", import.meta.url), "utf8");
/** A refusal that asks for a longer wait is one of a daily limit. */
const MINUTE_MS = 60_000;
/** A real user's busiest day, which no limit may stop. */
const NEEDED = { people: 1000, uploads: 200, bytes: 1024 ** 3 };

function stated(key) {
  const value = STATED.match(new RegExp(`^#?${key} = (\\d+)`, "m"))?.[1];
  assert(value, `cluster.toml does not state ${key}`);
  return Number(value);
}

const isLimited = (answer) => answer.error?.code === "rate_limited";

/** For each limit, a request that uses it up. A refusal by the conversation counts too. */
const FILLERS = {
  sends: (to) => ["dm:send", { to, temp_id: newTempId(), content: "Hi" }],
  changes: () => ["dm:delete", { conversation_id: newUlid(), message_id: newUlid(), temp_id: newTempId() }],
  groups: () => ["conversation:leave", { conversation_id: newUlid(), temp_id: newTempId() }],
  account: () => ["block", { user_id: newAddress() }],
  reports: () => ["report:create", { conversation_id: newUlid(), reason: "spam", temp_id: newTempId() }],
  uploads: () => ["POST /v1/attachments", MOVES["announce a file"].data()],
  keys: () => ["PUT /v1/keys/backup", { body: "b" }],
};

/** Once Eve has used up a limit, none of its moves gets through. */
async function minute(world, limit, names) {
  await setUp(world);
  await STEPS["Eve's grant for the room begins or ends"].run(world);
  const eve = new Eve(world);
  const ask = (way, data) => perform(world.model.eve, world.network, way, data);
  const startMs = Date.now();
  let count = 0;
  while (!isLimited(await ask(...FILLERS[limit](world.model.eve.id))))
    assert(++count <= stated(limit), `${limit} does not hold`);
  assert.equal(count, stated(limit), `${limit} is lower than stated`);
  for (const name of names) {
    for (const way of MOVES[name].ways) {
      // Some requests are refused before they are counted.
      for (let attempt = 0; attempt < 10; attempt++) {
        const answer = await ask(way, eve.dataFor(name, way));
        assert(!answer.data || Date.now() - startMs > MINUTE_MS, `${way} gets past ${limit}: ${answer.text}`);
        if (isLimited(answer)) break;
      }
    }
  }
}

/** Waits for the limits of a minute, as a patient Eve does. */
async function patiently({ model, network }, way, data) {
  for (;;) {
    const answer = await perform(model.eve, network, way, data);
    if (!isLimited(answer) || answer.error.retry_after_ms > MINUTE_MS) return answer;
    await sleep(answer.error.retry_after_ms);
  }
}

/** Each way to reach new people: how many one request can name, and its data. */
const approaches = (conversation_id) => [
  { way: "conversation:create", most: 999, data: (user_ids) => ({ temp_id: newTempId(), name: "Watches", user_ids }) },
  {
    way: "POST /v1/conversations",
    most: 999,
    data: (user_ids) => ({ temp_id: newTempId(), name: "Watches", user_ids }),
  },
  { way: "conversation:add", most: 999, data: (user_ids) => ({ conversation_id, temp_id: newTempId(), user_ids }) },
  { way: "POST ~/members", most: 999, data: (user_ids) => ({ conversation_id, temp_id: newTempId(), user_ids }) },
  { way: "POST /v1/keys/query", most: 100, data: (user_ids) => ({ user_ids }) },
  { way: "POST /v1/keys/device-ids", most: 500, data: (user_ids) => ({ user_ids }) },
  {
    way: "POST /v1/keys/claim",
    most: 100,
    data: (ids) => ({ devices: ids.map((user_id) => ({ user_id, device_id: newUlid() })) }),
  },
  { way: "dm:send", most: 1, data: ([to]) => ({ to, temp_id: newTempId(), content: "Watches" }) },
  { way: "POST /v1/users/{to}/messages", most: 1, data: ([to]) => ({ to, temp_id: newTempId(), content: "Watches" }) },
];

/** She names new ids in every way, in random numbers, until long after the limit. */
async function peopleOfADay(world) {
  const { model, random } = world;
  const limit = stated("people_per_day");
  await world.signIn(model.eve, "Eve");
  const group = await world.createGroup("hers", [model.people[0]], { owner: model.eve });
  const ways = approaches(group.id);
  let [named, reached] = [0, 0];
  const approach = async ({ way, data }, count) => {
    const answer = await patiently(world, way, data(Array.from({ length: count }, newAddress)));
    world.note(`Eve: ${way} with ${count} new ids → ${answer.error?.code ?? "ok"}`);
    assert(!isLimited(answer) || named + count > NEEDED.people, "the daily limit of people stops a real user");
    named += count;
    // Where users are kept apart, an accepted request reaches only those who become members.
    const members = answer.data?.message?.members?.filter((it) => it.user_id !== model.eve.id).length ?? 0;
    if (answer.data)
      reached += HAS_TEAMS || IS_CLOSED ? members + Number(Boolean(answer.data.message?.content)) : count;
    assert(reached <= limit, `Eve has reached ${reached} new people in a day`);
  };
  while (named < 3 * limit) {
    const way = random.pick(ways);
    await approach(way, 1 + random.below(way.most));
  }
  // Small requests use up the rest, so that a way that is not counted exceeds the limit.
  const queries = ways.find((it) => it.way === "POST /v1/keys/query");
  while (!HAS_TEAMS && !IS_CLOSED && reached < limit) {
    const before = reached;
    await approach(queries, Math.min(100, limit - reached));
    if (reached === before) break;
  }
  for (const way of ways) await approach(way, way.most);
}

/** She announces files of one size until a daily limit stops her. */
async function uploadsOfADay(world, size_bytes) {
  await world.signIn(world.model.eve, "Eve");
  const file = { filename: "a.txt", content_type: "text/plain", size_bytes };
  let count = 0;
  while ((await patiently(world, "POST /v1/attachments", file)).data) {
    count++;
    assert(count <= stated("uploads_per_day"), `Eve has uploaded ${count} files in a day`);
    assert(
      count * size_bytes <= stated("upload_mib_per_day") * 1024 ** 2,
      `Eve has uploaded ${count * size_bytes} bytes in a day`,
    );
  }
  assert(
    count >= NEEDED.uploads || count * size_bytes >= NEEDED.bytes,
    `a real user is stopped after ${count} uploads`,
  );
}

const limited = Object.keys(MOVES).filter((name) => MOVES[name].limit);
const CHECKS = {
  minute: Array.from(
    Map.groupBy(limited, (name) => MOVES[name].limit),
    ([limit, names]) =>
      (world) =>
        minute(world, limit, names),
  ),
  day: [
    ...Array(4).fill(peopleOfADay),
    (world) => uploadsOfADay(world, 1),
    (world) => uploadsOfADay(world, stated("max_bytes")),
  ],
};

await Promise.all(
  CHECKS[process.argv[2]].map(async (check, seed) => {
    const world = new World(seed);
    await check(world).catch((error) => {
      console.log([...world.steps, `FAULT: seed ${seed}: ${error.stack}`].join("\n"));
      process.exitCode = 1;
    });
    world.close();
  }),
);
