// Starts an app in a Hermes VM, and stands in for the native side: timers, the network, SQLite and files.

import { spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { createRequire } from "node:module";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { transformSync } from "@babel/core";
import { buildSync } from "esbuild";
import { nodeFiles } from "tertulia-client/files/node";
import { WebSocket } from "ws";

import Database from "../../../../tests/sqlite/index.cjs";

const { resolve } = createRequire(import.meta.url);
const STEP_LIMIT_MS = 180_000;

/** Bundles the app, and lowers its syntax with React Native's preset. */
export function bundle(app = "./app.mjs", more = {}) {
  const { outputFiles } = buildSync({
    entryPoints: [resolve(app)],
    bundle: true,
    format: "iife",
    write: false,
    ...more,
  });
  const options = {
    enableBabelRuntime: false,
    disableImportExportTransform: true,
    unstable_transformProfile: "default",
  };
  const presets = [[resolve("@react-native/babel-preset"), options]];
  return transformSync(outputFiles[0].text, {
    filename: "app.js",
    presets,
    babelrc: false,
    configFile: false,
    compact: false,
  }).code;
}

/** JSON that the VM's prompt can read. */
const ascii = (value) =>
  JSON.stringify(value).replace(/[\u007f-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);

/** One run of the app, with its data in `folder`. `more` adds to the native side. Any error in the VM ends this process. */
export async function launch(code, folder, { hasNetwork }, more = {}) {
  const vm = spawn(resolve("hermes-engine-cli/linux64-bin/hermes"), ["-w", "-prompt=", "-prompt2="]);
  const database = new Database(join(folder, "chat.db"));
  const store = nodeFiles(join(folder, "files"));
  const [sockets, events] = [[], new EventEmitter()];
  const evaluate = (line) => vm.killed || vm.stdin.write(`${line}\n`);
  const native = {
    ready: (step) => events.emit("done", step),
    done: (result) => events.emit("done", result),
    fail(text) {
      throw new Error(`in Hermes: ${text}`);
    },
    ask: (done, failed, name, ...values) => native[name](...values).then(done, (error) => failed(error.message)),
    timer: (job, ms) => setTimeout(job, ms).unref(),
    open(id, url, protocols, emit) {
      if (!hasNetwork) return emit("onclose", { code: 1006 });
      // React Native names the socket's own address as its origin.
      sockets[id] = new WebSocket(url, protocols, { origin: new URL(url).origin.replace("ws", "http") });
      for (const name of ["onopen", "onmessage", "onclose", "onerror"]) {
        sockets[id][name] = ({ data, code, reason }) => emit(name, { data, code, reason });
      }
    },
    send: (id, data) => sockets[id].send(data),
    close: (id) => sockets[id]?.close(),
    async fetch(url, init) {
      if (!hasNetwork) throw new Error("Network request failed");
      const response = await fetch(url, init);
      return { ok: response.ok, status: response.status, text: await response.text() };
    },
    sql: async (method, sql, values) => database.prepare(sql)[method === "runAsync" ? "run" : "all"](...values),
    files: (method, name, it) => store[method](name, it?.url ? { ...it, signal: undefined } : it),
    bytes: async (name) => [...(await store.read(name))],
    ...more,
  };
  const decode = (_, value) =>
    value?.callback === undefined ? value : (...values) => evaluate(`turn(${value.callback}, ${ascii(values)})`);
  vm.stderr.on("data", native.fail);
  // A write can be under way when the VM is killed.
  vm.stdin.on("error", (error) => vm.killed || native.fail(error));
  createInterface({ input: vm.stdout }).on("line", (line) => {
    if (vm.killed || line === "undefined") return;
    const [name, ...values] = line.startsWith("@@") ? JSON.parse(line.slice(2), decode) : ["fail", line];
    native[name](...values);
  });

  async function result(name) {
    const timer = setTimeout(native.fail, STEP_LIMIT_MS, `the step "${name}" did not end`);
    const [value] = await once(events, "done");
    clearTimeout(timer);
    return value;
  }

  evaluate(`void (0, eval)(${ascii(code)})`);
  const step = await result("load");
  return {
    step(name, ...values) {
      step(name, values);
      return result(name);
    },
    kill() {
      vm.kill("SIGKILL");
      sockets.forEach((socket) => socket.terminate());
      database.close();
    },
  };
}
