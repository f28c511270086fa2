// An app's back end on an earlier release's Node package. old_clients.rs copies this file into the unpacked package.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { env } from "node:process";
import { buffer } from "node:stream/consumers";
import { Tertulia, TokenSigner, WebhookVerifier } from "tertulia-backend";

/** @param {string} name */
const setting = (name) => env[name] ?? assert.fail(`${name} is not set`);

const url = setting("URL");
const chat = new Tertulia({ url, apiKey: setting("API_KEY") });
const verifier = new WebhookVerifier(setting("WEBHOOK_SECRET"));
const server = createServer(async (request, response) => {
  const webhook = verifier.verify(await buffer(request), request.headers);
  response.writeHead(204).end();
  server.emit(webhook.type, webhook.data);
});
await once(server.listen(Number(setting("WEBHOOK_PORT")), "127.0.0.1"), "listening");

const tokens = new TokenSigner({ privateKey: setting("PRIVATE_KEY"), issuer: "tertulia-test" });
const headers = { authorization: `Bearer ${await tokens.sign(42, { name: "Ana" })}` };
assert.equal((await fetch(`${url}/v1/profile`, { headers })).status, 200);

const created = once(server, "message.created", { signal: AbortSignal.timeout(30_000) });
const message = { to: 42, content: "Hello", as_user: "bruno@example.org", temp_id: "first" };
const sent = await chat.send(message);
assert.deepEqual(await created, [sent]);
assert.equal((await chat.send(message)).seq, sent.seq);
await assert.rejects(chat.send({ ...message, content: "Another" }), { code: "conflict" });

const { conversation_id } = await chat.createGroup("Sunday walk", [42, "bruno@example.org"]);
await chat.send({ conversation_id, content: "Ten o'clock?", as_user: 42 });
const messages = [];
for await (const event of chat.history(conversation_id)) {
  if (event.kind === "message") messages.push([event.sender_id, event.content]);
}
assert.deepEqual(messages, [["42", "Ten o'clock?"]]);
server.close();
server.closeIdleConnections();
