// Plays client/vectors/engines, as the Rust client does.

import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { test } from "node:test";

import { ANA, ME } from "./support/events.mjs";
import { Player } from "./support/vector-player.mjs";

const FOLDER = new URL("../../vectors/engines/", import.meta.url);
const STEP_KEYS = [
  ...["in", "restored", "welcome", "answers", "stored", "written", "pushed", "receipts", "resync", "closes", "network"],
  ...["kept", "blocks", "does", "waits_ms", "expect", "differs"],
];

/** A misspelt key, or a difference without a reason, must not pass unnoticed. */
function checkForm(steps) {
  assert.ok(steps.at(-1).expect ?? steps.at(-1).differs, "the last step expects nothing");
  for (const step of steps) {
    for (const key of Object.keys(step)) assert.ok(STEP_KEYS.includes(key), `a step has no key ${key}`);
    if (!step.differs) continue;
    assert.deepEqual(Object.keys(step.differs), ["why", "rust", "typescript"]);
    assert.notDeepEqual(step.differs.rust, step.differs.typescript);
  }
}

for (const file of readdirSync(FOLDER)) {
  const text = readFileSync(new URL(file, FOLDER), "utf8").replaceAll("$me", ME).replaceAll("$ana", ANA);
  const { given = [], vectors, encrypts } = JSON.parse(text);
  for (const [name, own] of Object.entries(vectors)) {
    test(`${file}: ${name}`, async (t) => {
      const steps = [...given, ...own];
      checkForm(steps);
      const player = await Player.online(t, { encrypts });
      for (const [index, step] of steps.entries()) {
        const seen = await player.play(step);
        for (const [key, value] of Object.entries({ ...step.expect, ...step.differs?.typescript })) {
          const message = `step ${index}: expected ${key} ${JSON.stringify(value)}, not ${JSON.stringify(seen[key])}`;
          assert.deepEqual(seen[key], value, message);
        }
      }
    });
  }
}
