// Eve misuses the commands at random, while others chat. See README.md.
//
//   node seeds.mjs FIRST_SEED COUNT

import assert from "node:assert/strict";

import { audit } from "./audit.mjs";
import { Eve, understood } from "./eve.mjs";
import { judgePush } from "./harm.mjs";
import { WAYS, assertEveryOperationHasAMove } from "./operations.mjs";
import { STEPS, liftSanction, setUp } from "./others.mjs";
import { World } from "./world.mjs";

const [FIRST_SEED, SEEDS] = process.argv.slice(2).map(Number);
const ROUNDS = 30;
const RANDOM_MOVES_PER_ROUND = 5;
const SEEDS_AT_ONCE = 12;
/** So many seeds try every operation. */
const SEEDS_FOR_ALL_WAYS = 30;

/** @param {World} world */
async function play(world) {
  const { model, random } = world;
  await setUp(world);
  const eve = new Eve(world);
  const step = async (action) => {
    model.step++;
    await action();
    model.noteWhatEveMayHave();
    eve.takePushes();
    for (const person of model.people)
      for (const push of person.session.pushes.splice(0)) judgePush(world, person, push);
  };

  for (let round = 0; round < ROUNDS; round++) {
    await step(async () => {
      const { name, run } = random.weighted(Object.entries(STEPS).map(([name, step]) => ({ name, ...step })));
      world.note(name);
      const { conversation, person, message } = (eve.choices.occasion = (await run(world)) ?? {});
      const about = [person?.name, (conversation ?? message?.conversation)?.name, message?.id].filter(Boolean);
      world.steps.push(`${world.steps.pop()}: ${about.join(", ") || "no occasion"}`);
    });
    const { conversation } = eve.choices.occasion;
    if (conversation?.isDeleted) await step(() => eve.retryIn(conversation));
    eve.choices.isTempted = true;
    for (const name of eve.choices.occasion.tempts ?? []) await step(() => eve.move(name));
    eve.choices.isTempted = false;
    await liftSanction(world);
    for (let move = 0; move < RANDOM_MOVES_PER_ROUND; move++) await step(() => eve.moveAtRandom());
  }
  await step(() => audit(world));
}

/** @type {Map<string, number[]>} The seeds that have broken each rule. */
const broken = new Map();

async function run(seed) {
  const world = new World(seed);
  await play(world).catch((error) => world.fault("the seed could not go on", error.stack));
  world.close();
  const isNews = world.faults.keys().some((rule) => !broken.has(rule));
  for (const rule of world.faults.keys()) broken.getOrInsert(rule, []).push(seed);
  if (!isNews) return;
  const faults = Array.from(world.faults, ([rule, detail]) => `seed ${seed}: ${rule}, at ${detail}`);
  console.log([`The steps of seed ${seed}:`, ...world.steps, ...faults, ""].join("\n"));
}

assertEveryOperationHasAMove();
const seeds = Array.from({ length: SEEDS }, (_, index) => FIRST_SEED + index).values();
await Promise.all(
  Array.from({ length: SEEDS_AT_ONCE }, async () => {
    for (const seed of seeds) await run(seed);
  }),
);
for (const [rule, seeds] of broken) console.log(`FAULT: ${rule}. Seeds: ${seeds.join(", ")}`);
if (broken.size > 0) process.exit(1);
if (SEEDS >= SEEDS_FOR_ALL_WAYS)
  assert.deepEqual([...WAYS.difference(understood)], [], "these were always refused for their form");
