// Runs in Hermes: the globals that React Native has, borrowed from host.mjs through standard input and output.

import { AbortController } from "abort-controller/dist/abort-controller.js";

const jobs = [];
const callbacks = [];

/** Calls the host without waiting. Functions travel as numbers, by which the host calls them. */
export function tell(name, ...values) {
  const encode = (_, value) => (typeof value === "function" ? { callback: callbacks.push(value) - 1 } : value);
  print(`@@${JSON.stringify([name, ...values], encode)}`);
}

export function ask(name, ...values) {
  return new Promise((resolve, reject) => tell("ask", resolve, (text) => reject(new Error(text)), name, ...values));
}

/** Lets the host call these functions. */
export function serve(steps) {
  tell("ready", async (name, values) => {
    try {
      tell("done", await steps[name](...values));
    } catch (error) {
      console.error(error);
    }
  });
}

class WebSocket {
  static #count = 0;
  #id = WebSocket.#count++;

  constructor(url, protocols) {
    tell("open", this.#id, url, protocols, (name, event) => this[name]?.(event));
  }

  send(data) {
    tell("send", this.#id, data);
  }

  close() {
    tell("close", this.#id);
  }
}

const timers = new Set();
let lastTimer = 0;
const fail = (error) => tell("fail", String(error?.stack ?? error));

Object.assign(globalThis, {
  AbortController,
  WebSocket,
  console: { warn: fail, error: fail },
  setImmediate: (job) => jobs.push(job),
  queueMicrotask: (job) => jobs.push(job),
  clearTimeout: (id) => timers.delete(id),
  setTimeout(job, ms) {
    const id = ++lastTimer;
    timers.add(id);
    tell("timer", () => timers.delete(id) && job(), ms);
    return id;
  },
  async fetch(url, { method, headers, body }) {
    const { ok, status, text } = await ask("fetch", url, { method, headers, body });
    return { ok, status, text: async () => text, arrayBuffer: async () => new TextEncoder().encode(text).buffer };
  },
  turn(callback, values) {
    try {
      callbacks[callback](...values);
      while (jobs.length > 0) jobs.shift()();
    } catch (error) {
      fail(error);
    }
  },
});

globalThis.HermesInternal.enablePromiseRejectionTracker({
  allRejections: true,
  onUnhandled: (_, error) => fail(error),
});

// The only polyfill: React Native's Hermes has `Array.prototype.at`, but Hermes 0.12 does not.
Object.defineProperty(Array.prototype, "at", {
  value(index) {
    return this[index < 0 ? this.length + index : index];
  },
});
