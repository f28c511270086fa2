import assert from "node:assert/strict";
import { test } from "node:test";
import { count, millis, number, parseSlots, size, slotRanges, span } from "../words.js";

test("numbers are as long as they have to be", () => {
  assert.deepEqual([0, 4.25, 99.9, 1234.5, null].map(number), ["0", "4.3", "99.9", "1,235", "–"]);
  assert.deepEqual([0, 999, 4_200, 3.25e6, 2e9].map(size), ["0 B", "999 B", "4 kB", "3.3 MB", "2 GB"]);
  assert.deepEqual([4, 119, 600, 7_300, 300_000].map(span), ["4 s", "119 s", "10 min", "2 h", "3 days"]);
  assert.deepEqual([0.42, 12.6, 2_500, null].map(millis), ["0.4 ms", "13 ms", "2.5 s", "–"]);
  assert.deepEqual([count(1, "slot"), count(2_000, "slot")], ["1 slot", "2,000 slots"]);
});

test("slots are written as tertuliactl takes them", () => {
  assert.deepEqual(parseSlots(" 17, 3,40 - 42,41"), [3, 17, 40, 41, 42]);
  assert.equal(slotRanges([3, 17, 40, 41, 42]), "3, 17, 40-42");
  for (const wrong of ["", "3,", "5-3", "a", "1-99999", "-1"]) assert.equal(parseSlots(wrong), null, wrong);
});
