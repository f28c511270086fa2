import assert from "node:assert/strict";
import { test } from "node:test";
import { layOut, pieces, placeAt, sector } from "../ring-shape.js";

const slots = { owner: [2, 1, 1, 2, 1, 3, null, 3], store: [1, 1, 2, 1, 1, 2, 2, 2] };
const TURN = 2 * Math.PI;

test("slots stand by store, then by owner, then by number", () => {
  assert.deepEqual(layOut(slots).places, [1, 4, 0, 3, 6, 2, 5, 7]);
});

test("all of the turn is used, and stores are apart", () => {
  const { starts, width } = layOut(slots);
  const gap = starts[4] - (starts[3] + width);
  assert.ok(gap > 0.01, `${gap}`);
  assert.ok(Math.abs(TURN - (starts.at(-1) + width) + starts[0] - gap) < 1e-9, "the gap at the top is the same");
  const alone = layOut({ owner: [1, 1], store: [1, 1] });
  assert.deepEqual([alone.starts, alone.width], [[0, Math.PI], Math.PI]);
});

test("neighbours of one kind are one piece, but not across the gap between stores", () => {
  const layout = layOut(slots);
  const owners = pieces(layout, (slot) => slots.owner[slot]).map(({ key, first, last }) => [key, first, last]);
  // The slot without an owner is no piece.
  assert.deepEqual(owners, [
    [1, 0, 1],
    [2, 2, 3],
    [1, 5, 5],
    [3, 6, 7],
  ]);
  assert.equal(pieces(layout, () => "all").length, 2);
});

test("a point of the ring belongs to the slot that is drawn there", () => {
  const layout = layOut(slots);
  layout.starts.forEach((start, place) => {
    const angle = start + layout.width / 2;
    assert.equal(placeAt(layout, 100 * Math.sin(angle), -100 * Math.cos(angle)), place);
  });
  assert.equal(placeAt(layout, 0, -100), null, "between the stores");
  assert.equal(placeAt(layOut({ owner: [], store: [] }), 1, 1), null);
});

test("a whole turn can be drawn", () => {
  const d = sector({ from: 0, to: TURN }, 50, 60);
  assert.equal(d.match(/A/g).length, 4);
  assert.ok(!/NaN/.test(d), d);
});
