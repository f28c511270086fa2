// Plays client/vectors, as the Rust client does.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";

import { directConversationId } from "../src/index.js";
import { ANA, ME } from "./support/events.mjs";
import { Server, isOnline, until } from "./support/server.mjs";

const VECTORS = JSON.parse(readFileSync(new URL("../../vectors/vectors.json", import.meta.url), "utf8"));
const ID = directConversationId(ME, ANA);
const PUSHES = { edit: "dm:edited", delete: "dm:deleted", reaction: "dm:reacted" };

const idOf = (seq) => seq?.toString().padStart(26, "0");

function whole(fields) {
  const { seq } = fields;
  const usual = { id: idOf(seq), conversation_id: ID, kind: "message", sender_id: ANA, temp_id: `t${seq}` };
  return { ...usual, message_no: seq, created_at_ms: seq, message_id: idOf(fields.message_seq), ...fields };
}

function shown({ isDeleted, isEdited, text, reactions, state }) {
  if (isDeleted) return "(deleted)";
  const counts = reactions.map((it) => `${it.emoji}${it.count}`);
  return [text, isEdited && "(edited)", ...counts, state !== "sent" && `(${state})`].filter(Boolean).join(" ");
}

function serve(server, { restored, stored, pushed = [], resync, reconnect, answers = [] }) {
  const { events } = server.conversation(ID, [ME, ANA]);
  const mailbox = server.mailbox(ME);
  if (restored) [events.length, mailbox.rev] = [0, 0];
  for (const event of stored ?? []) events[event.seq - 1] = whole(event);
  if (stored) mailbox.rows.set(ID, ++mailbox.rev);
  for (const event of pushed.map(whole)) {
    if (event.kind === "message") server.push(ME, "dm:new", { message: event });
    else server.push(ME, PUSHES[event.kind], { event });
  }
  if (resync) server.push(ME, "resync", { reason: "overflow" });
  if (reconnect) server.close(ME, 1001);
  server.intercept = (type, _, { socket }) => {
    const code = type === "dm:send" ? answers.shift() : undefined;
    if (code !== "cut") return code && { error: { code, retryable: code === "unavailable" } };
    socket.terminate();
    return null;
  };
}

for (const [name, steps] of Object.entries(VECTORS)) {
  test(name, async (t) => {
    const server = await new Server().listen();
    t.after(() => server.stop());
    const client = await server.client(t, ME);
    client.start();
    await isOnline(client);
    for (const step of steps) {
      serve(server, step);
      for (const text of step.send ?? []) await client.send(client.direct(ANA), text, { tempId: text });
      const wanted = { shows: step.shows, unread: step.unread, sent: step.sent ?? [] };
      const seen = () => {
        const items = client.conversation(ID) ? client.timeline(client.conversation(ID)) : [];
        const messages = items.filter((it) => it.type === "message");
        return {
          shows: messages.sort((a, b) => (a.state === "failed") - (b.state === "failed")).map(shown),
          unread: "unread" in step ? client.unreadTotal : undefined,
          sent: server.heardOf("dm:send").map(({ data }) => data.temp_id),
        };
      };
      await until(name, () => isDeepStrictEqual(seen(), wanted)).catch(() => assert.deepEqual(seen(), wanted));
    }
  });
}
