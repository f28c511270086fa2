// Users of the cluster at the address in the first argument, and encrypting devices of theirs in Node.

import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";

import { Client } from "tertulia-client";
import { Encryption } from "tertulia-web-encryption";

import { Profile } from "../../../web-encryption/tests/support/store.mjs";
import { until } from "../../../typescript/tests/support/server.mjs";

const url = process.argv[2];
const wasm = await WebAssembly.compile(
  readFileSync(new URL("../../../web-encryption/dist/vodozemac.wasm", import.meta.url)),
);

export async function account(name) {
  const body = JSON.stringify({ name: name + randomBytes(6).toString("hex") });
  const response = await fetch(`${url}/v1/dev/login`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body,
  });
  const { user, token } = await response.json();
  return { url, userId: user.user_id, token };
}

export async function device({ userId, token }) {
  const encryption = await Encryption.open({ userId, alwaysEncrypt: true, wasm, store: new Profile().tab() });
  const client = await Client.open({
    url,
    userId,
    token: () => token,
    platform: "web",
    version: "1.0",
    encryption,
  });
  client.start();
  await until("the connection", () => client.state === "online", 60_000);
  await encryption.published();
  const texts = (id) =>
    client.conversation(id) ? client.timeline(client.conversation(id)).flatMap((it) => it.text ?? []) : [];
  return {
    client,
    reads: (id, text) => until(text, () => texts(id).includes(text), 60_000),
    async send(id, ...texts) {
      for (const text of texts) await client.send(client.conversation(id), text);
      await until("the outbox", () => client.outgoing(client.conversation(id)).length === 0, 60_000);
    },
    close: () => client.stop().then(() => encryption.close()),
  };
}
