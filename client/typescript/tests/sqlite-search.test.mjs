import assert from "node:assert/strict";
import { test } from "node:test";

import { memoryStorage } from "../src/index.js";
import { BRUNO } from "./support/events.mjs";
import { connect, found, numbered, phone } from "./support/sqlite.mjs";

/** A text, what is typed, and the excerpt. */
const CASES = [
  ["¿Vamos MAÑANA al Café?", "cafe manan", "¿Vamos [MAÑANA] al [Café]?"],
  ["una cancio\u0301n", "CANCIÓN", "una [cancio\u0301n]"],
  ["Straße in Łódź", "strasse\u00a0lodz", "[Straße] in [Łódź]"],
  ["İSTANBUL ılık", "istanbul ILIK", "[İSTANBUL] [ılık]"],
  ["Κόσμος, Ёлка", "ΚΟΣ елк", "[Κόσμος], [Ёлка]"],
  ["明日は東京に行きます", "東京", "明日は[東京]に行きます"],
  ["このガイド", "ｶﾞｲﾄﾞ", "この[ガイド]"],
  ["ไปกินข้าวกัน", "ข้าว", "ไปกิน[ข้าว]กัน"],
  ["안녕하세요", "안녕", "[안녕하세요]"],
  ["مَرْحَبًا، שָׁלוֹם", "مرحبا שלום", "[مَرْحَبًا]، [שָׁלוֹם]"],
  ["नमस्ते दुनिया।", "दुनि", "नमस्ते [दुनिया]।"],
  ["party🎉tonight", "🎉", "party[🎉]tonight"],
  ["don’t", "don't", "[don]’[t]"],
  ["<b>'); DROP TABLE x; --", "'); drop table", "<b>'); [DROP] [TABLE] x; --"],
  [`${"w ".repeat(50)}needle${" w".repeat(50)}`, '"needle*', `…${"w ".repeat(12)}[needle]${" w".repeat(47)}…`],
];

test("search ignores case and accents in any script, and takes what is typed as text", async (t) => {
  const app = await phone(t);
  const chat = app.chat().say(...CASES.map(([text]) => text));
  const file = chat.commit({ attachments: [{ name: "tax_report.pdf" }] });
  chat.commit({ ciphertext: "sealed", attachments: [{ name: "sealed" }] });
  await app.fetchAll([chat]);
  const client = await app.open();
  for (const [, typed, excerpt] of CASES) {
    const { hits } = await client.search.local(typed);
    const shown = hits.map((hit) => hit.excerpt.map((part) => (part.found ? `[${part.text}]` : part.text)).join(""));
    assert.deepEqual(shown, [excerpt]);
  }
  assert.deepEqual(await found(client, "report"), [file.seq]);
  const hostile = [
    "",
    " ",
    "%",
    "_",
    "*",
    '"',
    "\\",
    "\0",
    "\ud800",
    "\u0301",
    "z".repeat(1e6),
    numbered(1, 5e3).join(),
  ];
  for (const typed of [...hostile, "sealed", "afe", "京東", "cafe OR needle"])
    assert.deepEqual(await found(client, typed), []);
});

test("search pages, keeps to a conversation, and sees what has just arrived", async (t) => {
  const app = await phone(t);
  const chats = [app.chat().say(...numbered(1, 5)), app.chat(BRUNO).say(...numbered(1, 3))];
  const client = await connect(await app.open(), ...chats);
  const first = await client.search.local("text", { limit: 4 });
  const second = await client.search.local("text", { limit: 4, cursor: first.next });
  assert.deepEqual(
    [new Set([...first.hits, ...second.hits].map((it) => it.message_id)).size, second.next],
    [8, undefined],
  );
  assert.deepEqual(await found(client, "text", { conversation: chats[1] }), [3, 2, 1]);
  await assert.rejects(client.search.local("text", { cursor: "1 OR 1" }), /invalid cursor/);

  const plain = await app.open({ storage: memoryStorage() });
  assert.deepEqual([client.search.hasLocal, plain.search.hasLocal], [true, false]);
  await assert.rejects(plain.search.local("text"), /needs sqliteStorage/);
});
