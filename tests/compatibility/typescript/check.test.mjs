// The TypeScript check finds each kind of break, and lets additions pass.

import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

import { breaks } from "./check.mjs";

const RELEASED = {
  "index.d.ts": `
    export { Client } from "./client.js";
    export type Options = import("./client.js").Options;
    export type Status = import("./client.js").Status;
    export type Message = import("./client.js").Message;
    export type Page<T> = import("./client.js").Page<T>;
    export type Unused = { id: string };
    export declare function connect(options: Options): void;`,
  "client.d.ts": `
    export type Options = { url: string; mode?: "a" | "b"; onStatus?: (status: Status) => void };
    export type Status = { state: "on" | "off"; since: number; detail?: { code?: number } };
    export type Message = { text: string; tags?: string[] };
    export type Page<T> = { items: T[] };
    export type Events = { status: Status };
    export class Chat { #private; title: string; }
    export class Client {
      #private;
      private secret;
      constructor(name: string);
      chat(): Chat;
      send(chat: Chat, message: Message | string, silent?: boolean): Promise<Message>;
      list(): Page<Message>;
      on<K extends keyof Events>(event: K, listener: (value: Events[K]) => void): void;
    }`,
};

/** Each is a text of the release and its replacement. */
const ADDITIONS = [
  ["", ""],
  ["{ text: string;", "{ text: string; extra?: number;"],
  ["{ url: string;", "{ url?: string | URL; extra?: number;"],
  ["since: number;", "since: number; extra: number;"],
  ["title: string;", "title: string; extra(): void;"],
  ["silent?: boolean", "silent?: boolean, extra?: number"],
  ["{ status: Status }", "{ status: Status; extra: number }"],
  ["private secret;", ""],
];
const BREAKS = [
  ["function connect", "function open", "connect: is no longer exported"],
  ["tags?: string[]", "", "Message.tags: is gone"],
  ["{ code?: number }", "{ other?: number }", "Status.detail.code: is gone"],
  ["{ text: string;", "{ text: string; extra: number;", "Message.extra: is new and required"],
  ["{ id: string }", "{ id: string; extra: number }", "Unused.extra: is new and required"],
  ["mode?:", "mode:", "Options.mode: took"],
  ['"a" | "b"', '"a"', 'Options.mode: the value "b" is gone'],
  ["since: number", "since?: number", "Status.since: gave number, now gives number | undefined"],
  ['"on" | "off"', '"on" | "off" | "idle"', "Status.state: gave"],
  ["tags?: string[]", "tags?: (string | null)[]", "Message.tags[]: gave string"],
  ["items: T[]", "items: T", "Page.items"],
  ["title: string;", "", "Chat.title: is gone"],
  ["Message | string", "Message", "Client.send(message): took"],
  [", silent?: boolean", "", "Client.send(silent): is gone"],
  ["Promise<Message>", "Promise<Message | null>", "Client.send()[]: gave"],
  ["name: string", "name: string, extra: number", "Client: needs more arguments"],
  ["{ status: Status }", "{ state: Status }", "Client.on"],
];

function breaksAfter(t, before, after) {
  const folder = mkdtempSync(join(tmpdir(), "tertulia-declarations-"));
  t.after(() => rmSync(folder, { recursive: true }));
  assert.ok(Object.values(RELEASED).some((text) => text.includes(before)));
  const [released, current] = [before, after].map((replacement, at) => {
    const home = join(folder, `${at}/sample`);
    mkdirSync(home, { recursive: true });
    writeFileSync(join(home, "package.json"), JSON.stringify({ exports: { ".": { types: "./index.d.ts" } } }));
    for (const [name, text] of Object.entries(RELEASED))
      writeFileSync(join(home, name), text.replace(before, replacement));
    return join(home, "..");
  });
  return breaks(released, current).join("\n");
}

for (const [before, after] of ADDITIONS) {
  test(`"${before}" may become "${after}"`, (t) => assert.equal(breaksAfter(t, before, after), ""));
}

for (const [before, after, expected] of BREAKS) {
  test(`"${before}" may not become "${after}"`, (t) => {
    const found = breaksAfter(t, before, after);
    assert.ok(found.includes(`sample ${expected}`), found);
  });
}

test("a type that cannot be resolved is an error", (t) => {
  assert.throws(() => breaksAfter(t, "since: number", "since: Missing"), /Cannot find name 'Missing'/);
});
