import assert from "node:assert/strict";
import { test } from "node:test";
import { NO_HISTORY, linearScale, logScale, nearest, pathOf, periodOf } from "../history.js";

const history = (seconds, a) => ({ step_ms: 10_000, at_ms: seconds.map((it) => it * 1_000), series: { a } });

test("a period is the range, or the whole history while that is shorter, and at least a minute", () => {
  const three = history([100, 200, 300], [1, 2, 3]);
  const last = periodOf(three, 150_000, 310_000);
  assert.deepEqual([last.fromMs, last.at_ms, last.series.a], [160_000, [200_000, 300_000], [2, 3]]);
  assert.equal(periodOf(three, 900_000, 310_000).fromMs, 100_000);
  assert.equal(periodOf(NO_HISTORY, 900_000, 310_000).fromMs, 250_000);
});

test("a curve is broken where a value is unknown and where points are missing", () => {
  const period = periodOf(history([0, 10, 20, 30, 90, 100], [0, 5, null, 5, 10, 10]), 100_000, 100_000);
  const scale = linearScale(period, ["a"], 1);
  assert.equal(pathOf(period, "a", scale), "M0.0 100.0h0L100.0 50.0M300.0 50.0h0M900.0 0.0h0L1000.0 0.0");
  assert.equal(pathOf(period, "unknown", scale), "");
});

test("the scale ends at a round number above all values, and not below its floor", () => {
  const top = (value) =>
    linearScale(periodOf(history([0, 10], [null, value]), 60_000, 10_000), ["a", "unknown"], 5).top;
  assert.deepEqual([0.2, 100, 101, 830].map(top), [5, 100, 150, 1_000]);
});

test("a logarithmic scale spans whole powers of ten, and has room for 0", () => {
  const scale = (...values) => logScale(periodOf(history([0, 10], values), 60_000, 10_000), ["a"], 10);
  const { bottom, top, heightOf } = scale(3, 2_400);
  assert.deepEqual([bottom, top, heightOf(100), heightOf(0)], [1, 10_000, 0.5, 0]);
  assert.deepEqual([scale(0, 2).bottom, scale(null, null).bottom, scale(null, null).top], [0.1, 1, 10]);
});

test("the cursor snaps to the nearest point", () => {
  const period = periodOf(history([0, 10, 20], [1, 1, 1]), 60_000, 20_000);
  assert.deepEqual([nearest(period, 14_000), nearest(period, 99_000)], [1, 2]);
  assert.equal(nearest(periodOf(NO_HISTORY, 60_000, 0), 0), -1);
});
