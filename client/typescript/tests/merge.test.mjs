import assert from "node:assert/strict";
import { test } from "node:test";

import { Conversation } from "../src/model/conversation.js";
import { directConversationId } from "../src/model/ids.js";
import { isEditable, timeline } from "../src/model/timeline.js";
import { ANA, BRUNO, CONVERSATION, ME, group, message, row } from "./support/events.mjs";

const merged = { from: ANA, into: ME, joined_seq: 2 };
const joined = group(9, "joined", { members: [{ user_id: ME, role: "admin" }], merged });

test("after a merge the row opens the history before one's joining, and an older row does not", () => {
  const it = new Conversation(CONVERSATION, ME);
  it.beginAt(9);
  it.log.add(joined);
  it.applyEvent(joined);
  it.applyRow(row({ joined_seq: 1, last_seq: 4 }));
  assert.equal(it.hasOlder, false);
  it.applyRow(row({ joined_seq: 2, last_seq: 10 }));
  assert.equal(it.hasOlder, true);
});

test("a former account's messages are one's own, and a merge is one line", () => {
  const it = new Conversation(CONVERSATION, ME);
  const left = group(10, "left", { members: [{ user_id: ANA, role: "member" }], merged });
  for (const event of [message(7), message(8, { sender_id: BRUNO }), joined, left]) it.log.add(event);
  const items = timeline(it, [], { me: ME, formerIds: [ANA], dayOf: () => 0 });
  const shown = items.map((item) => item.mine ?? item.type);
  assert.deepEqual(shown, ["day", true, false, "line"]);
  assert.deepEqual([isEditable(message(7), ME), isEditable(message(7), ME, [ANA])], [false, true]);
});

test("a message in an inherited direct conversation does not name the peer, which would begin another", () => {
  const addressees = [ME, ANA].map((user) => {
    const it = new Conversation(directConversationId(user, BRUNO), ME);
    it.setPeer(BRUNO);
    return it.to;
  });
  assert.deepEqual(addressees, [BRUNO, null]);
});
