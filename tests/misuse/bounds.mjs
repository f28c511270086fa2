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
const ARE_USERS_APART = HAS_TEAMS || IS_CLOSED;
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

/**
 * Each way to reach new people or to store their ids: how many one request can name, and its data.
 * A claim of keys and a message to a device need the device's id, which only a query gives.
 */
const approaches = (conversation_id) => [
  { way: "conversation:create", most: 999, data: (user_ids) => ({ temp_id: newTempId(), name: "Watches", user_ids }) },
  {
    way: "POST /v1/conversations",
    most: 999,
    data: (user_ids) => ({ temp_id: newTempId(), name: "Watches", user_ids }),
  },
  { way: "conversation:add", most: 999, data: (user_ids) => ({ conversation_id, temp_id: newTempId(), user_ids }) },
  { way: "POST ~/members", most: 999, data: (user_ids) => ({ conversation_id, temp_id: newTempId(), user_ids }) },
  { way: "conversation:ban", most: 999, data: (user_ids) => ({ conversation_id, temp_id: newTempId(), user_ids }) },
  { way: "POST ~/bans", most: 999, data: (user_ids) => ({ conversation_id, temp_id: newTempId(), user_ids }) },
  { way: "POST /v1/keys/query", most: 100, data: (user_ids) => ({ user_ids }) },
  { way: "POST /v1/keys/device-ids", most: 500, data: (user_ids) => ({ user_ids }) },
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
    // An add stores the ids even if it leaves everybody out. Where users are kept apart, a query ignores strangers.
    const hasEffect = /add|members/.test(way) ? !isLimited(answer) : answer.data;
    if (hasEffect && !(ARE_USERS_APART && way.includes("/keys/"))) reached += count;
    assert(reached <= limit, `Eve has reached ${reached} new people in a day`);
  };
  while (named < 3 * limit) {
    const way = random.pick(ways);
    await approach(way, Math.min(way.most, 2 + random.below(way.most)));
  }
  // Use up the rest, so that any way that is not counted exceeds the limit.
  const ban = ways.find((it) => it.way === "conversation:ban");
  for (let count = 512; count > 1; count /= 2) await approach(ban, count);
  for (const way of [...ways, ...ways]) await approach(way, way.most);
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
