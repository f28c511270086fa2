import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { test } from "node:test";

import english from "../tertulia-client/texts/en.json" with { type: "json" };
import spanish from "../tertulia-client/texts/es.json" with { type: "json" };
import { namesOf } from "../tertulia-client/views/index.js";
import { format, setLanguage, t, words } from "../words/texts.js";

const keysOf = (texts) => Object.entries(texts).map(([key, it]) => (typeof it === "string" ? key : [key, keysOf(it)]));

test("each text is translated, and each text of the web kit is used", () => {
  assert.deepEqual(keysOf(spanish), keysOf(english));
  const folders = ["model", "view", "words", "tertulia-client/texts"].map(
    (name) => `${import.meta.dirname}/../${name}`,
  );
  const code = folders
    .flatMap((it) =>
      readdirSync(it, { recursive: true })
        .filter((name) => name.endsWith(".js"))
        .map((name) => readFileSync(`${it}/${name}`, "utf8")),
    )
    .join();
  const isUsed = (key) => new RegExp(`t\\.web\\.${key}\\b|menuEntry\\("${key}"|${key}.*= t(exts)?\\.web`).test(code);
  assert.deepEqual(
    Object.keys(english.web).filter((key) => !isUsed(key)),
    [],
  );
});

test("Spanish has its own plurals and conjunctions", async () => {
  await setLanguage("es-MX");
  assert.deepEqual(
    [1, 2].map((count) => format(t.members, { count })),
    ["1 miembro", "2 miembros"],
  );
  assert.equal(namesOf({ userId: "me", nameOf: String }, words, ["Ana", "Inés"]), "Ana e Inés");
});

test("an app's texts replace the built-in ones, unless they are missing or invalid", async (context) => {
  const warn = context.mock.method(console, "warn", () => {});
  await setLanguage("de", {
    send: "Senden",
    back: null,
    members: "{count",
    errors: "no",
    pins: "Angeheftet",
    web: { latest: "Neueste" },
  });
  assert.deepEqual(
    [t.send, t.back, t.web.latest, t.pins, t.web.hide, t.errors.too_large],
    ["Senden", "Back", "Neueste", "Angeheftet", "Hide", "It is too large."],
  );
  assert.equal(format(t.members, { count: 1200 }), "1.200 members");
  assert.equal(warn.mock.callCount(), 1);
});

test("an empty text falls back, and a file of another shape is reported", async (context) => {
  const warn = context.mock.method(console, "warn", () => {});
  await setLanguage("de", { send: "", errors: { too_large: "" } });
  assert.deepEqual([t.send, t.errors.too_large, warn.mock.callCount()], ["Send", "It is too large.", 0]);
  for (const file of [{ "errors.too_large": "Zu groß" }, { de: { send: "Senden" } }]) await setLanguage("de", file);
  assert.equal(warn.mock.callCount(), 2);
});
