// Random histories ("lives") of a few users with encrypting devices, on the cluster at TERTULIA_URL, whose rate limits
// must be off.
//
//   node run.mjs honest|lying FIRST_SEED LAST_SEED
//
// `honest` checks that what was shown as sent can be read. `lying` puts a directory that lies between the devices and
// the cluster. Rust devices run in TERTULIA_PYTHON. A seed fixes the choices, but not the timing.

import { after, test } from "node:test";

import * as honest from "./honest.mjs";
import * as lying from "./lying.mjs";
import { stopHosts } from "./rust-device.mjs";
import { World } from "./world.mjs";

const [mode, firstSeed, lastSeed] = process.argv.slice(2);
const KINDS = ["javascript", "rust"];
const { STEPS, begin, atRest } = mode === "lying" ? lying : honest;
const STEP_COUNT = 45;

after(stopHosts);

for (let seed = Number(firstSeed); seed <= Number(lastSeed); seed++) {
  test(`${mode}, seed ${seed}`, async (t) => {
    const world = new World(seed, KINDS);
    t.after(() => world.end());
    try {
      await begin(world);
      const steps = Object.values(STEPS).flatMap(([weight, step]) => Array(weight).fill(step));
      while (world.story.length < STEP_COUNT) await world.pick(steps)(world);
      await atRest(world);
    } catch (error) {
      t.diagnostic(world.story.join("\n"));
      throw error;
    }
  });
}
