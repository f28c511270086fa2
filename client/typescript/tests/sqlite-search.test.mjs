import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { memoryStorage } from "../src/index.js";
import { nodeSqlite } from "../src/sqlite/index.js";
import { wordsOf } from "../src/sqlite/words.js";
import { BRUNO } from "./support/events.mjs";
import { connect, found, numbered, phone, scroll } from "./support/sqlite.mjs";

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
  ["قال علي في ٢٠٢٤", "علی 2024", "قال [علي] في [٢٠٢٤]"],
  ["𝐇𝐞𝐥𝐥𝐨 Þórður", "hello thord", "[𝐇𝐞𝐥𝐥𝐨] [Þórður]"],
  ["Zusammen\u2060arbeit, maʼam", "zusammenarbeit ma'am", "[Zusammen\u2060arbeit], [ma]ʼ[am]"],
  ["新しいiPhoneです", "iphone", "新しい[iPhone]です"],
  ["قرأت الكتاب", "كتاب", "قرأت [الكتاب]"],
  ["אני בבית", "בית", "אני [בבית]"],
  ["die Spülmaschine", "maschine", "die [Spülmaschine]"],
  ["주간회의", "회의", "[주간회의]"],
  ["INV20270042", "20270042", "[INV20270042]"],
  ["📍 North gate\nhttps://www.openstreetmap.org/?mlat=40.41678&mlon=-3.70379", "north", "📍 [North] gate"],
  ["party🎉tonight", "🎉", "party[🎉]tonight"],
  ["don’t", "don't", "[don]’[t]"],
  ["<b>'); DROP TABLE x; --", "'); drop table", "<b>'); [DROP] [TABLE] x; --"],
  [`${"w ".repeat(50)}needle${" w".repeat(50)}`, '"needle*', `…${"w ".repeat(12)}[needle]${" w".repeat(47)}…`],
];

test("search ignores case and accents in any script, and treats the query as literal text", async (t) => {
  const app = await phone(t);
  const chat = app.chat().say(...CASES.map(([text]) => text));
  const file = chat.commit({ attachments: [{ name: "tax_report.pdf" }] });
  const card = chat.commit({
    content: "look",
    link: { url: "https://a.example", title: "Tandem", description: "Blue" },
  });
  chat.commit({ ciphertext: "sealed", attachments: [{ name: "sealed" }] });
  await app.fetchAll([chat]);
  const client = await app.open();
  for (const [, typed, excerpt] of CASES) {
    const { hits } = await client.search.local(typed);
    const shown = hits.map((hit) => hit.excerpt.map((part) => (part.found ? `[${part.text}]` : part.text)).join(""));
    assert.deepEqual(shown, [excerpt]);
  }
  assert.deepEqual(await found(client, "report"), [file.seq]);
  assert.deepEqual(await found(client, "tandem blue"), [card.seq]);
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
  for (const typed of [...hostile, "sealed", "street", "京東", "cafe OR needle"])
    assert.deepEqual(await found(client, typed), []);
});

test("search returns pages, can be limited to a conversation, and finds messages that just arrived", async (t) => {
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

test("spellings that the server's search treats as equal fold to the same words", () => {
  const vectors = JSON.parse(readFileSync(new URL("../../vectors/folding.json", import.meta.url), "utf8"));
  for (const [plain, ways] of Object.entries(vectors)) {
    for (const way of ways) assert.equal(wordsOf(way), wordsOf(plain), way);
  }
});

test("search words from 0.3.0 are rebuilt, also after an interruption", async (t) => {
  const app = await phone(t);
  const chat = app.chat().say("𝐇𝐞𝐥𝐥𝐨 ٢٠٢٤", ...numbered(1, 600), "𝐇𝐞𝐥𝐥𝐨 علي", "Mañana");
  const writer = await app.open();
  await scroll(await connect(writer, chat), chat);
  await writer.stop();
  // The table and the words as 0.3.0 stored them.
  app.db.exec("ALTER TABLE tertulia_format DROP COLUMN refold_after");
  const store = app.db.prepare(`UPDATE tertulia_event
    SET words = :words, bytes = bytes - length(CAST(words AS BLOB)) + length(CAST(:words AS BLOB)) WHERE seq = :seq`);
  store.run({ seq: 1, words: " h e l l o ٢٠٢٤" });
  store.run({ seq: 602, words: " h e l l o علي" });

  const driver = nodeSqlite(app.db);
  let batchesLeft = 1;
  const run = async (sql, values) => {
    if (sql.includes("SET refold_after") && batchesLeft-- <= 0) throw new Error("database or disk is full");
    return driver.run(sql, values);
  };
  const interrupted = await app.open({ driver: { ...driver, run } });
  assert.deepEqual([await found(interrupted, "hello"), await found(interrupted, "manana")], [[1], [603]]);
  await interrupted.stop();

  const client = await app.open();
  assert.deepEqual(await found(client, "hello"), [602, 1]);
  assert.deepEqual([await found(client, "2024"), await found(client, "علی")], [[1], [602]]);
  assert.deepEqual(await found(client, "text 600"), [601]);
  const overheads = "SELECT DISTINCT bytes - length(CAST(body || words AS BLOB)) FROM tertulia_event";
  assert.equal(app.db.prepare(overheads).all().length, 1, "each row's size counts its new words");
  await client.stop();
});
