// Every field that the protocol gives a message's content passes through the client, also one that the client's code never names.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { parseNotification } from "../src/push/index.js";
import { DIRECT, directEvent, stage } from "./support/app.mjs";
import { ANA, ME } from "./support/events.mjs";
import { until } from "./support/server.mjs";

const DOCUMENT = new URL("../../../docs/reference/openapi.json", import.meta.url);
const { schemas } = JSON.parse(readFileSync(DOCUMENT, "utf8")).components;
const ENCRYPTED = ["ciphertext", "nonce", "tag", "key_version", "algorithm"];

function sampleOf(schema) {
  if (schema.$ref) return sampleOf(schemas[schema.$ref.split("/").at(-1)]);
  if (schema.oneOf) return sampleOf(schema.oneOf.find((it) => it.type !== "null"));
  if (schema.items) return [sampleOf(schema.items)];
  const [type] = [schema.type].flat();
  if (type !== "object") return schema.enum?.[0] ?? { string: ANA, integer: 7, number: 0.5, boolean: true }[type];
  return Object.fromEntries(Object.entries(schema.properties ?? {}).map(([name, it]) => [name, sampleOf(it)]));
}

const without = (object, names) => Object.fromEntries(Object.entries(object).filter(([name]) => !names.includes(name)));
const ALL = sampleOf(schemas.MessageContent);
const PLAIN = without(ALL, [...ENCRYPTED, "placeholders"]);
const contentOf = (event) => Object.fromEntries(Object.entries(event).filter(([name]) => name in ALL));

test("content is sent, stored, kept by an edit of the text, and replaced by an edit that lacks it", async (t) => {
  const { server, open, connect, showing } = await stage(t);
  const { client, conversation } = await showing("hello");
  const newest = (client) => client.conversation(DIRECT).log.events.findLast((it) => it.kind === "message");

  await client.send(conversation, PLAIN);
  await until("the message", () => newest(client).sender_id === ME);
  assert.deepEqual(contentOf(newest(client)), PLAIN);

  await client.edit(conversation, newest(client), "edited");
  await until("the edit", () => newest(client).content === "edited");
  const edited = { ...without(PLAIN, ["mentions", "mentions_all"]), content: "edited" };
  assert.deepEqual(contentOf(server.heardOf("dm:edit")[0].data), edited);

  await client.stop();
  const later = await open();
  later.show(later.conversation(DIRECT));
  await until("the stored message", () => newest(later)?.sender_id === ME);
  assert.deepEqual(contentOf(newest(later)), edited);

  await connect(later);
  const { id: message_id, seq: message_seq } = newest(later);
  server.commit(server.conversation(DIRECT), ME, { kind: "edit", message_id, message_seq, content: "bare" });
  await until("the other device's edit", () => newest(later).content === "bare");
  assert.deepEqual(contentOf(newest(later)), { content: "bare" });
});

test("a notification carries each field, unless one has the wrong type", () => {
  const carried = (content) => {
    const event = directEvent(1, { id: ANA, ...content });
    return parseNotification({ type: "message", conversation_id: DIRECT, event_id: ANA, event }).event;
  };
  assert.deepEqual(contentOf(carried(ALL)), ALL);
  for (const [name, value] of Object.entries(ALL)) {
    assert.equal(carried({ ...ALL, [name]: typeof value === "string" ? 7 : "text" }), undefined, name);
  }
});
