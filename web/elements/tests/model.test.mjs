import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { loginOf } from "../../chat/accounts.js";
import { hashOf, routeOf } from "../../chat/route.js";
import { People, isNamed } from "../model/people.js";
import { fullTitleOf } from "../words/names.js";
import { vendored } from "../../vendor.mjs";

const ID = "01ARZ3NDEKTSV4RRFFQ69G5FAV";

test("a name as people write it gives a login that the server takes", () => {
  assert.deepEqual(["ana", " Ana María ", "O'Neil", "a_b-c", "?!"].map(loginOf), [
    "ana",
    "ana-maria",
    "o-neil",
    "a_b-c",
    "",
  ]);
  const logins = ["李明", "李华", "عمر", "x".repeat(40)].map(loginOf);
  assert.equal(new Set(logins).size, 4);
  for (const login of logins) assert.match(login, /^[a-z0-9_-]{1,32}$/);
});

test("a whole name is recognised without case, accents and punctuation, but a vowel sign makes another", () => {
  assert.deepEqual(
    [
      isNamed({ name: "Ana-María" }, "ana maria"),
      isNamed({ name: "Ana María" }, "ana"),
      isNamed({ name: "रमा" }, "राम"),
    ],
    [true, false, false],
  );
});

test("a direct conversation has the back end's title, or else its key", () => {
  const client = { nameOf: () => "Bruno", conversation: () => null };
  const chat = { peerId: "bruno", title: "Red bicycle", settings: { key: "item-7", title: "Red bicycle" } };
  assert.equal(fullTitleOf(client, chat), "Red bicycle · Bruno");
  assert.equal(
    fullTitleOf(client, { ...chat, title: "Bruno", settings: { key: "item-7", title: "" } }),
    "Bruno · item-7",
  );
});

test("every place has an address, and a wrong address is none", () => {
  for (const place of [
    { view: "pins" },
    { view: "thread", messageId: ID },
    { view: "at", seq: 12 },
    { view: "join", code: "0a" },
  ]) {
    assert.deepEqual(routeOf(hashOf({ id: ID, ...place })), { id: ID, ...place });
  }
  for (const hash of ["", "#/ana", `#/${ID}/at/0`, `#/${ID}/thread/<b>`]) assert.deepEqual(routeOf(hash), {});
});

test("the vendored files are what the locked packages give", () => {
  for (const [name, text] of Object.entries(vendored())) {
    assert.ok(readFileSync(new URL(`../${name}`, import.meta.url), "utf8") === text, `${name}: run npm run vendor`);
  }
});

test("a stranger can be written to by id, unless the app has a directory", () => {
  const byId = (options, typed) => new People({}, options).byId(typed);
  assert.deepEqual(byId({}, "ana@example.org"), [{ user_id: "ana@example.org" }]);
  assert.deepEqual([byId({}, "two words"), byId({ findPeople() {} }, "ana")], [[], []]);
});
