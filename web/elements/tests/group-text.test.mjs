import assert from "node:assert/strict";
import { test } from "node:test";

import { groupText } from "../words/group-text.js";
import { nameOf as shownName } from "../words/names.js";
import { messageText, typingText } from "../words/summaries.js";
import { ANA, BRUNO, ME, group } from "../../../client/typescript/tests/support/events.mjs";

const nameOf = (id) => ({ [ANA]: "Ana", [BRUNO]: "Bruno" })[id] ?? "somebody";
const text = (kind, sender, fields) => groupText(group(1, kind, { sender_id: sender, ...fields }), { me: ME, nameOf });
const members = (...roles) => ({ members: roles.map(([id, role = "member"]) => ({ user_id: id, role })) });

test("what happened to a group is a sentence", () => {
  const first = members([ANA, "owner"], [BRUNO], [ME]);
  assert.equal(text("created", ANA, { name: "Books", ...first }), "Ana created the group “Books” with Bruno and you");
  assert.equal(text("created", ME, { name: "Books", ...members([ME, "owner"]) }), "You created the group “Books”");
  assert.equal(text("renamed", BRUNO, { name: "Films" }), "Bruno named the group “Films”");
  assert.equal(text("joined", ANA, members([BRUNO])), "Ana added Bruno");
  assert.equal(text("left", BRUNO, members([BRUNO])), "Bruno left");
  assert.equal(text("left", ANA, members([ME])), "Ana removed you");
  assert.equal(text("left", ANA, members([ANA], [ME, "owner"])), "Ana left. You are now an owner");
  assert.equal(text("role_changed", ANA, members([BRUNO, "admin"])), "Bruno is now an admin");
  assert.equal(text("joined", "0".repeat(26), members([BRUNO])), "The app added Bruno");
});

test("a name that turns the direction of writing turns nothing but itself", () => {
  const turned = (id) => (id === ANA ? "\u2069\u202eana" : nameOf(id));
  const event = group(1, "renamed", { sender_id: BRUNO, name: "\u202eFilms" });
  assert.equal(groupText(event, { me: ME, nameOf: turned }), "Bruno named the group “\u2068Films\u2069”");
  const client = { userId: ME, nameOf: turned, typing: { in: () => [ANA] } };
  assert.equal(typingText(client, { isGroup: true }), "\u2068ana\u2069 is typing…");
});

test("a preview ends between characters", () => {
  const family = "👨‍👩‍👧‍👦";
  const text = messageText({ text: family.repeat(200) });
  assert.equal(text, `${family.repeat(160)}…`);
});

test("many names become a number", () => {
  const many = ["A", "B", "C", "D", "E"].map((id) => [id]);
  assert.equal(text("joined", ANA, members(...many)), "Ana added somebody, somebody, somebody and 2 more");
});

test("a user without a name is called by the id, or by its end if nobody could read it", () => {
  const client = { nameOf: () => undefined };
  const ids = ["42", "ana@example.org", "01ARZ3NDEKTSV4RRFFQ69G5FAV", "123e4567-e89b-12d3-a456-426614174000"];
  assert.deepEqual(
    ids.map((id) => shownName(client, id)),
    ["User 42", "User ana@example.org", "User …5fav", "User …4000"],
  );
});

test("a change of the timer says how long messages last", () => {
  const set = (seconds, from) =>
    text("updated", ANA, { settings: { disappear_after_s: seconds, disappear_from: from } });
  assert.equal(set(604_800, "sending"), "Ana set messages to disappear 1 week after sending");
  assert.equal(set(90, "reading"), "Ana set messages to disappear 90 seconds after reading");
  assert.equal(set(0, "reading"), "Ana turned off disappearing messages");
});
