import assert from "node:assert/strict";
import { test } from "node:test";
import { paced } from "../ui/pace.js";

/** A clock that stands still but for what is drawn, and what is waited for. */
function stage(costMs) {
  const stage = { nowMs: 1_000, drawn: 0, timers: new Map(), lastTimer: 0 };
  const draw = () => {
    stage.drawn++;
    stage.nowMs += costMs;
  };
  const parts = {
    now: () => stage.nowMs,
    later: (run, waitMs) => {
      stage.timers.set(++stage.lastTimer, { run, atMs: stage.nowMs + waitMs });
      return stage.lastTimer;
    },
    forget: (timer) => stage.timers.delete(timer),
  };
  stage.pass = (ms) => {
    stage.nowMs += ms;
    for (const [timer, { run, atMs }] of stage.timers) {
      if (atMs > stage.nowMs) continue;
      stage.timers.delete(timer);
      run();
    }
  };
  return Object.assign(stage, paced(draw, parts));
}

test("what is asked for is drawn at once where it is cheap or long ago", () => {
  const cheap = stage(0);
  for (let times = 0; times < 3; times++) cheap.ask();
  assert.equal(cheap.drawn, 3);

  const dear = stage(50);
  dear.ask();
  dear.pass(200);
  dear.ask();
  assert.equal(dear.drawn, 2);
});

test("it takes a fifth of the time at most, and the last that was asked for is drawn", () => {
  const dear = stage(50);
  const start = dear.nowMs;
  while (dear.nowMs < start + 10_000) {
    dear.ask();
    dear.pass(10);
  }
  assert.ok(dear.drawn >= 36 && dear.drawn <= 41, `${dear.drawn} times`);
  dear.pass(1_000);
  const before = dear.drawn;
  dear.pass(1_000);
  assert.equal(dear.drawn, before, "and nothing that was not asked for");
});

test("stopped, it draws no more", () => {
  const dear = stage(50);
  dear.ask();
  dear.ask();
  dear.stop();
  dear.pass(1_000);
  assert.equal(dear.drawn, 1);
});
