// Two people's chat with the installed npm packages: the back end signs their tokens, and sends a notice.
//
//   node libraries.mjs CLIENT_PACKAGE BACKEND_PACKAGE
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";

const [{ Client }, { Tertulia, TokenSigner }] = await Promise.all(process.argv.slice(2).map((name) => import(name)));
const { ROUTER: url, SECRET: secret, API_KEY: apiKey } = process.env;
const [ANA, BRUNO] = ["ana", "bruno"].map((name) => `${name}-${randomUUID()}@example.org`);
const signer = new TokenSigner({ secret, issuer: "app.example" });

async function connect(userId) {
  const client = await Client.open({ url, userId, token: () => signer.sign(userId), platform: "bot", version: "1" });
  const isOnline = new Promise((resolve) => client.on("connection", (state) => state === "online" && resolve()));
  client.start();
  await isOnline;
  return client;
}

const hears = (client, text) => new Promise((resolve) => client.on("message", (event) => event.content === text && resolve()));

setTimeout(() => assert.fail("the chat did not end within a minute"), 60_000);
const [ana, bruno] = await Promise.all([connect(ANA), connect(BRUNO)]);
await Promise.all([hears(bruno, "¿Qué tal?"), ana.send(ana.direct(BRUNO), "¿Qué tal?")]);
await Promise.all([hears(ana, "Bien"), bruno.send(bruno.direct(ANA), "Bien")]);
await Promise.all([hears(ana, "Welcome!"), new Tertulia({ url, apiKey }).send({ to: ANA, content: "Welcome!" })]);
process.exit(0);
