// Every content field of the protocol passes through the client, even one that the client's code never names.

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
const PLAIN = {
  ...without(ALL, [...ENCRYPTED, "placeholders", "app_data", "locked", "markdown", "parts", "answer"]),
  link: { ...ALL.link, url: "https://example.com/", title: "Example" },
  media: [{ waveform: "AAEC" }],
};
const contentOf = (event) => Object.fromEntries(Object.entries(event).filter(([name]) => name in { ...ALL, ...PLAIN }));

test("content fields survive storage and a text edit, but not another device's edit that omits them", async (t) => {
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

test("a notification's event keeps all content fields, and is dropped if one has the wrong type", () => {
  const carried = (content) => {
    const event = directEvent(1, { id: ANA, ...content });
    return parseNotification({ type: "message", conversation_id: DIRECT, event_id: ANA, event }).event;
  };
  assert.deepEqual(contentOf(carried(ALL)), ALL);
  for (const [name, value] of Object.entries(ALL)) {
    assert.equal(carried({ ...ALL, [name]: typeof value === "string" ? 7 : "text" }), undefined, name);
  }
});

test("the back end's `app_data` survives a user's edit, and is not sent by an edit or a forward", async (t) => {
  const { server, showing } = await stage(t);
  const { client, conversation } = await showing("hello");
  const commit = (fields) => (server.commit(server.conversation(DIRECT), ME, fields), client.request("ping"));
  const offer = () => client.timeline(conversation).find((item) => item.seq === 2);
  await commit({ content: "95 €", custom: { type: "offer" }, app_data: { state: "open" } });

  await client.edit(conversation, offer().event, { content: "96 €", app_data: { state: "accepted" } });
  assert.deepEqual([offer().text, offer().appData], ["96 €", { state: "open" }]);
  await client.forward(conversation, offer().event, { ...offer().event.custom, content: "x", app_data: {} });
  await until("both are sent", () => client.unsent.length === 0);
  assert.doesNotMatch(JSON.stringify(server.heard), /app_data/);
  assert.deepEqual([offer().text, offer().custom, offer().appData], ["96 €", { type: "offer" }, { state: "open" }]);

  const about = { message_id: offer().event.id, message_seq: 2 };
  await commit({ ...about, kind: "edit", content: "96 €", app_data: { state: "accepted" } });
  assert.deepEqual(offer().appData, { state: "accepted" });
  await commit({ ...about, kind: "delete" });
  assert.doesNotMatch(JSON.stringify(conversation.log.events), /accepted/);
});

test("an unsent message shows its custom data and truncated link card", async (t) => {
  const { server, open, connect } = await stage(t);
  const client = await open();
  const conversation = client.direct(ANA);
  const link = { url: "https://example.com/lamp", title: " A\nlamp ", description: "ñ".repeat(600) };
  await assert.rejects(client.send(conversation, { link: { ...link, url: "javascript:1" } }), /link\.url/);
  await client.send(conversation, { link, custom: { type: "offer" } });
  const { text, custom, link: card } = client.preview(conversation);
  assert.deepEqual([text, custom, card.title, card.description.length], [link.url, { type: "offer" }, "A lamp", 512]);
  await connect(client);
  await until("it is sent", () => client.unsent.length === 0);
  const [{ data }] = server.heardOf("dm:send");
  assert.deepEqual([data.content, data.link.url, data.link.title], [link.url, link.url, "A lamp"]);
});
