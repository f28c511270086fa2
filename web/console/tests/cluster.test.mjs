import assert from "node:assert/strict";
import { test } from "node:test";
import { countWaiting, findings, planText, progressOf } from "../cluster.js";

const node = (id, more = {}) => ({
  node: id,
  answers: true,
  has_started: true,
  votes: true,
  draining: false,
  slots_owned: 4,
  slots_serving: 4,
  ...more,
});
const store = (more = {}) => ({
  store: 1,
  name: "a",
  slots: 8,
  commits_per_s: 5,
  queued_bytes: 0,
  unreachable_from: [],
  ...more,
});
const queue = (more = {}) => ({ queue: "push", waiting: 1, retrying: 0, dead: 0, oldest_waiting_s: 1, ...more });
const process = (name, more = {}) => ({
  name,
  role: name.split("-")[0],
  answers: true,
  not_ready: [],
  version: "0.2.0",
  memory_bytes: null,
  memory_limit_bytes: null,
  disk_free_bytes: null,
  disk_size_bytes: null,
  sends_per_s: null,
  failed_sends_per_s: null,
  ...more,
});
const state = (more = {}) => ({
  node: 1,
  cluster: "01K",
  leader: 1,
  slots: { owner: [1, 1, 1, 1, 2, 2, 2, 2] },
  nodes: [node(1), node(2), node(3)],
  stores: [store()],
  moves: [],
  findings: [],
  queues: [queue()],
  processes: [process("node-1"), process("router-1"), process("router-2"), process("worker-1")],
  latency: { ack: null, delivery: null, commit: null },
  ...more,
});
const levels = (more, waiting = new Map()) => findings(state(more), waiting).map(({ level }) => level);
const texts = (more) => findings(state(more), new Map()).map(({ text }) => text);

test("a healthy cluster gets one line", () => {
  assert.deepEqual(texts({}), ["All is well: 3 nodes serve 8 slots. 2 routers and 1 worker are connected."]);
});

test("an absent node is bad as long as it owns slots", () => {
  const away = (slots_owned) => node(2, { answers: false, slots_owned, slots_serving: null });
  assert.deepEqual(levels({ nodes: [node(1), away(4), node(3)] }), ["bad"]);
  assert.deepEqual(levels({ nodes: [node(1), away(0), node(3)] }), ["warn"]);
});

test("a node without a majority blames nobody: it may be cut off itself", () => {
  const away = (id) => node(id, { answers: false, slots_serving: null });
  const processes = [process("router-1", { answers: false })];
  const [finding, ...others] = texts({ nodes: [node(1), away(2), away(3)], processes });
  assert.match(finding, /^node-1 reaches only 1 of 3 voters/);
  assert.deepEqual(others, []);
});

test("the worst comes first", () => {
  const nodes = [node(1, { draining: true }), node(2, { slots_serving: 1 })];
  assert.deepEqual(levels({ nodes, leader: null, queues: null }), ["bad", "warn", "warn", "note"]);
});

test("one missing router is a warning, and all of them are an outage", () => {
  const routers = (...answers) => answers.map((it, index) => process(`router-${index + 1}`, { answers: it }));
  assert.deepEqual(texts({ processes: routers(true, false) }), ["router-2 is not connected."]);
  assert.deepEqual(levels({ processes: routers(false, false) }), ["bad"]);
  assert.deepEqual(levels({ processes: [...routers(true), process("worker-1", { answers: false })] }), ["warn"]);
});

test("memory, disk and readiness are warnings only near their limits", () => {
  const of = (more) => levels({ processes: [process("node-1", more), process("router-1")] })[0];
  const memory = (memory_bytes) => of({ memory_bytes, memory_limit_bytes: 100 });
  const disk = (disk_free_bytes, disk_size_bytes) => of({ disk_free_bytes, disk_size_bytes });
  assert.deepEqual([memory(80), memory(95)], ["good", "warn"]);
  assert.deepEqual([disk(2e10, 1e12), disk(5e8, 1e9), disk(5e8, 1e11)], ["good", "good", "warn"]);
  assert.equal(of({ not_ready: ["Redis cannot be reached"] }), "warn");
});

test("an upgrade in progress is a note beside all is well", () => {
  assert.deepEqual(levels({ processes: [process("node-1"), process("router-1", { version: "0.1.0" })] }), [
    "good",
    "note",
  ]);
});

test("slow and failing sends are reported, and a few slow ones are not", () => {
  const slow = (count) => levels({ latency: { ack: { p95_ms: 900, count }, delivery: null } });
  assert.deepEqual([slow(3), slow(500)], [["good"], ["warn"]]);
  const failing = (failed) =>
    levels({ processes: [process("router-1", { sends_per_s: 100, failed_sends_per_s: failed })] });
  assert.deepEqual([failing(0.5), failing(2)], [["good"], ["bad"]]);
});

test("deliveries that are far behind are reported", () => {
  const late = (delivery_lag_ms) => texts({ nodes: [node(1, { delivery_lag_ms })] })[0];
  assert.match(late(9_000), /^All is well/);
  assert.equal(late(75_000), "Deliveries from node-1 are more than 10 s behind.");
});

test("late jobs and dead letters are reported by queue, and failing jobs are not blamed on workers", () => {
  const found = texts({ queues: [queue({ oldest_waiting_s: 90 }), queue({ queue: "webhook", dead: 2 })] });
  assert.match(found[0], /push queue have waited for 1 min. Check the workers/);
  assert.match(found[1], /^2 dead letters in the webhook queue/);
  assert.match(
    texts({ queues: [queue({ waiting: 0, retrying: 3, oldest_waiting_s: 90 })] })[0],
    /fail and are retried/,
  );
});

test("a store that no node reaches is an outage, even without traffic", () => {
  assert.deepEqual(levels({ stores: [store({ unreachable_from: [1, 2, 3] })] }), ["bad"]);
  assert.deepEqual(texts({ stores: [store({ unreachable_from: [3] })] }), ["node-3 cannot reach store a."]);
});

test("a store is stuck if writes wait four times in a row and nothing is committed", () => {
  let waiting = new Map();
  const seen = [5, 5, 5, 5, 0, 5].map((queued_bytes) => {
    const stores = [store({ commits_per_s: 0, queued_bytes })];
    waiting = countWaiting(waiting, { stores });
    return levels({ stores }, waiting)[0];
  });
  assert.deepEqual(seen, ["good", "good", "good", "bad", "good", "good"]);
});

test("a move says how far it is", () => {
  const copying = { stage: "Copying", bytes: 5e6, bytes_total: 2e7, rows: 1, left_ms: 30_000, lag_bytes: null };
  assert.deepEqual(progressOf({ step: "copying", progress: copying }), {
    part: 0.25,
    text: "5 MB of 20 MB · 1 row · 30 s left",
  });
  assert.equal(progressOf({ step: "aborted (it took too long)", progress: copying }).part, null);
  assert.deepEqual(progressOf({ step: "copying", progress: null }), { part: null, text: "copying" });
});

test("a running plan is a note, and says how far it is", () => {
  const rebalance = { slots_moved: 3, slots_left: 5, end: null };
  assert.deepEqual(levels({ rebalance }), ["good", "note"]);
  assert.equal(planText(rebalance), "Rebalancing: 3 of 8 slots moved.");
  assert.equal(planText({ ...rebalance, end: "was cancelled" }), "The last plan was cancelled. It moved 3 slots.");
});

test("a cluster whose routers have all left has none", () => {
  assert.deepEqual(levels({ processes: [process("node-1")] }), ["bad"]);
});

test("all is not well while the routine checks have a finding", () => {
  const verdict = (severity) => findings(state({ findings: [{ check: { severity } }] }), new Map());
  assert.deepEqual(verdict("warning"), [{ level: "warn", text: "The routine checks have 1 open finding." }]);
  assert.equal(verdict("problem")[0].level, "bad");
});
