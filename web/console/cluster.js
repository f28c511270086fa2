// What the state of the cluster means. Needs no browser.

import { count, list, nodeName, size, span } from "./words.js";

/** A change of owner delays deliveries for less than this. */
const LATE_MS = 10_000;
/** A store is stuck if writes wait for it in this many states in a row while it commits nothing. */
const STUCK_STATES = 4;
/** The thresholds of the alerts TertuliaApiSlow, TertuliaDeliverySlow and TertuliaSendsFail. */
const [SLOW_ACK_MS, SLOW_DELIVERY_MS, FAILING_PART] = [500, 200, 0.01];
/** With fewer observations, the 95th percentile is a single slow one. */
const OBSERVATIONS_MIN = 100;
const MEMORY_FULL_PART = 0.9;
/** A disk is nearly full if both apply: a node needs little space, however large its disk is. */
const [DISK_LOW_PART, DISK_LOW_BYTES] = [0.05, 1e9];

const NO_ROUTER = "No router is connected, so clients cannot reach the cluster.";
const LEVELS = ["bad", "warn", "good", "note"];

/** @typedef {(level: Finding["level"], text: string) => void} Add */

/**
 * By store, for how many states in a row writes have been waiting.
 * @type {(before: Map<number, number>, state: State) => Map<number, number>}
 */
export function countWaiting(before, { stores }) {
  return new Map(stores.map(({ store, queued_bytes: bytes }) => [store, bytes > 0 ? (before.get(store) ?? 0) + 1 : 0]));
}

/**
 * What an operator should know first, the worst first. No text has a live figure: a screen reader reads each new one aloud.
 * @param {State} state
 * @param {Map<number, number>} waiting From `countWaiting`.
 * @returns {Finding[]}
 */
export function findings(state, waiting) {
  if (state.cluster === null) {
    return [{ level: "bad", text: "This node is not part of a cluster yet. Run tertuliactl init." }];
  }
  /** @type {Finding[]} */
  const found = [];
  /** @type {Add} */
  const add = (level, text) => void found.push({ level, text });
  const voters = state.nodes.filter((node) => node.votes);
  const heard = voters.filter((node) => node.answers).length;
  // A node that is cut off does not know whether the others have elected a leader and taken over.
  const isAlone = voters.length > 0 && heard * 2 <= voters.length;
  if (isAlone) {
    const text = `${nodeName(state.node)} reaches only ${heard} of ${voters.length} voters.`;
    add("bad", `${text} If it is cut off, this page is out of date: open another node's console.`);
  } else if (state.leader === null) {
    add("bad", "There is no Raft leader, so slots cannot fail over.");
  }
  const ownerless = state.slots.owner.filter((owner) => owner === null).length;
  if (ownerless > 0) add("bad", `${count(ownerless, "slot")} without an owner.`);
  for (const node of state.nodes) if (node.answers || !isAlone) ofNode(node, add);
  for (const store of state.stores) ofStore(store, state, waiting.get(store.store) ?? 0, add);
  if (!isAlone) ofAbsent(state.processes, add);
  ofProcesses(state.processes, add);
  ofService(state, add);
  for (const { move, progress } of state.moves) {
    if (progress?.error) add("warn", `Move ${move} is stuck: ${progress.error}.`);
  }
  if (state.rebalance?.end === null) add("note", "The cluster is rebalancing its stores.");
  ofQueues(state.queues, add);
  if (state.findings.length > 0) {
    const hasProblem = state.findings.some(({ check }) => check.severity === "problem");
    add(hasProblem ? "bad" : "warn", `The routine checks have ${count(state.findings.length, "open finding")}.`);
  }
  if (found.every(({ level }) => level === "note")) add("good", allIsWell(state));
  return found.sort((a, b) => LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level));
}

/** @type {(node: NodeLine, add: Add) => void} */
function ofNode(node, add) {
  const name = nodeName(node.node);
  const owned = count(node.slots_owned, "slot");
  const missing = node.slots_owned - (node.slots_serving ?? 0);
  if (!node.answers) {
    if (node.slots_owned > 0) add("bad", `${name} does not answer and still owns ${owned}.`);
    else if (!node.has_started) add("note", `${name} has joined but never started.`);
    else add("warn", `${name} does not answer. Other nodes serve its slots.`);
  } else if (missing > 0) {
    add("warn", `${name} is taking over ${count(missing, "slot")}.`);
  }
  if ((node.delivery_lag_ms ?? 0) >= LATE_MS) {
    add("warn", `Deliveries from ${name} are more than ${span(LATE_MS / 1_000)} behind.`);
  }
  if (node.draining && node.slots_owned > 0) add("note", `${name} is draining: ${owned} to go.`);
}

/** @type {(store: StoreLine, state: State, waitingStates: number, add: Add) => void} */
function ofStore({ name, slots, unreachable_from: cutOff, commits_per_s: commits }, { nodes }, waitingStates, add) {
  if (cutOff.length >= nodes.filter((node) => node.answers).length) {
    add(slots > 0 ? "bad" : "warn", `Store ${name} does not answer. It holds ${count(slots, "slot")}.`);
  } else if (waitingStates >= STUCK_STATES && commits === 0) {
    add("bad", `Store ${name} commits nothing while messages wait for it.`);
  } else if (cutOff.length > 0) {
    add("warn", `${list(cutOff.map(nodeName))} cannot reach store ${name}.`);
  }
}

/** @type {(processes: ProcessLine[], add: Add) => void} */
function ofAbsent(processes, add) {
  // Those that join by address are listed only while they are connected.
  if (!processes.some((it) => it.role === "router")) add("bad", NO_ROUTER);
  for (const role of ["router", "worker"]) {
    const all = processes.filter((it) => it.role === role);
    const absent = all.filter((it) => !it.answers).map((it) => it.name);
    if (absent.length === 0) continue;
    if (absent.length < all.length) add("warn", `${list(absent)} ${absent.length === 1 ? "is" : "are"} not connected.`);
    else if (role === "router") add("bad", NO_ROUTER);
    else add("warn", "No worker is connected. Notifications and webhooks wait.");
  }
}

/** @type {(processes: ProcessLine[], add: Add) => void} */
function ofProcesses(processes, add) {
  for (const { name, not_ready: reasons, ...it } of processes) {
    if (reasons.length > 0) add("warn", `${name} is not ready: ${reasons.join("; ")}.`);
    if ((it.memory_bytes ?? 0) > MEMORY_FULL_PART * (it.memory_limit_bytes ?? Infinity)) {
      add("warn", `${name} uses more than ${MEMORY_FULL_PART * 100}% of its memory limit.`);
    }
    if ((it.disk_free_bytes ?? Infinity) < Math.min(DISK_LOW_BYTES, DISK_LOW_PART * (it.disk_size_bytes ?? 0))) {
      add("warn", `The disk of ${name} is nearly full.`);
    }
  }
  const versions = [...new Set(processes.flatMap(({ version }) => version ?? []))].sort();
  if (versions.length > 1) add("note", `Versions ${list(versions)} run side by side.`);
}

/** @type {(state: State, add: Add) => void} */
function ofService({ latency, processes }, add) {
  /** @type {(it: Percentiles | null, limitMs: number) => boolean} */
  const isSlow = (it, limitMs) => it !== null && it.count >= OBSERVATIONS_MIN && it.p95_ms > limitMs;
  if (isSlow(latency.ack, SLOW_ACK_MS)) add("warn", `Sends are slow: p95 is above ${SLOW_ACK_MS} ms.`);
  if (isSlow(latency.delivery, SLOW_DELIVERY_MS))
    add("warn", `Deliveries are slow: p95 is above ${SLOW_DELIVERY_MS} ms.`);
  const failed = total(processes.map((it) => it.failed_sends_per_s)) ?? 0;
  if (failed > FAILING_PART * (total(processes.map((it) => it.sends_per_s)) ?? 0)) {
    add("bad", `More than ${FAILING_PART * 100}% of sends fail.`);
  }
}

/** @type {(queues: QueueLine[] | null, add: Add) => void} */
function ofQueues(queues, add) {
  if (queues === null) return add("warn", "Redis does not answer. Notifications and webhooks wait.");
  for (const { queue, waiting, dead, oldest_waiting_s: oldest } of queues) {
    const minutes = Math.floor((oldest ?? 0) / 60);
    const why = waiting > 0 ? "Check the workers." : "They fail and are retried.";
    if (minutes > 0) add("warn", `Jobs in the ${queue} queue have waited for ${minutes} min. ${why}`);
    if (dead > 0) add("warn", `${count(dead, "dead letter")} in the ${queue} queue. tertuliactl queue list shows why.`);
  }
}

/** @param {State} state */
function allIsWell({ nodes, slots, processes }) {
  const up = nodes.filter((node) => node.answers).length;
  const serving = `All is well: ${count(up, "node")} serve${up === 1 ? "s" : ""} ${count(slots.owner.length, "slot")}.`;
  const others = processes.filter(({ role }) => role !== "node").map(({ role }) => role);
  const counts = [...new Set(others)].map((role) => count(others.filter((it) => it === role).length, role));
  return others.length === 0 ? serving : `${serving} ${list(counts)} ${others.length === 1 ? "is" : "are"} connected.`;
}

/**
 * The sum of the known values; `null` if there is none.
 * @param {(number | null)[]} values
 */
export function total(values) {
  const known = values.filter((value) => value !== null);
  return known.length > 0 ? known.reduce((sum, value) => sum + value, 0) : null;
}

/** @param {NonNullable<State["rebalance"]>} plan */
export function planText({ slots_moved: moved, slots_left: left, end }) {
  if (end === null) return `Rebalancing: ${moved} of ${count(moved + left, "slot")} moved.`;
  return `The last plan ${end}. It moved ${count(moved, "slot")}.`;
}

/**
 * How far a move is, from 0 to 1, and in words.
 * @param {Pick<MoveLine, "step" | "progress">} line
 */
export function progressOf({ step, progress }) {
  if (step.startsWith("aborted")) return { part: null, text: "aborted, cleaning up" };
  if (step === "flipped") return { part: null, text: "completed, cleaning up" };
  if (!progress) return { part: null, text: step };
  const { stage, bytes, bytes_total: all, rows, left_ms: left, lag_bytes: lag } = progress;
  switch (stage) {
    case "Copying": {
      const time = left === null ? "" : ` · ${span(left / 1_000)} left`;
      return { part: bytes / Math.max(1, all), text: `${size(bytes)} of ${size(all)} · ${count(rows, "row")}${time}` };
    }
    case "CatchingUp":
      return { part: 1, text: `catching up · ${lag === null ? "lag unknown" : `${size(lag)} behind`}` };
    case "Comparing":
      return { part: 1, text: `comparing · ${progress.slots_compared} of ${count(progress.slots, "slot")}` };
    case "Preparing":
      return { part: 0, text: "preparing" };
    default:
      return { part: 1, text: step };
  }
}
