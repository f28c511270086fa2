import assert from "node:assert/strict";
import { test } from "node:test";
import { refusalText } from "../words/refusals.js";

const told = (moderation) => refusalText({ code: "forbidden", message: "for developers", moderation });

test("moderation's refusals say where, until when and why", () => {
  const sanction = { kind: "sanctioned", reason: "Spam.", until_ms: Date.UTC(2100, 5, 15), conversation_id: "c" };
  assert.match(told(sanction), /^A moderator has barred you from writing here\. This ends on .*2100.*\. Spam\.$/);
  assert.match(told({ kind: "banned", until_ms: 2 ** 63 }), /account\. This ends on/);
  assert.equal(told({ kind: "held" }), "It is sent once a moderator has approved it.");
  assert.equal(told({ kind: "of a later release" }), "That is not allowed here.");
  assert.equal(told(undefined), "You are not allowed to do that.");
});
