// Other people, and the stand-in for Expo's push service. tests/cluster/tests/web/mobile.rs starts the cluster.

import { afterEach, beforeEach, expect } from "@jest/globals";
import { waitFor } from "@testing-library/react-native";
import { randomBytes } from "node:crypto";
import { env } from "node:process";
import { Client } from "tertulia-client";
import { files } from "tertulia-client/files";

import { network, phone } from "./phone";

export const url = env.TERTULIA_URL;
// Updates come from real sockets, outside any `act`.
beforeEach(() => void (globalThis.IS_REACT_ACT_ENVIRONMENT = false));

const clients = [];
afterEach(() => Promise.all(clients.splice(0).map((it) => it.stop())));

/** A file store that only sends. `memoryFiles` would use the phone's globals, and go offline with it. */
function outgoingFiles() {
  const kept = new Map();
  return {
    keep: async (name, bytes) => kept.set(name, bytes).get(name).length,
    read: async (name) => kept.get(name),
    list: async () => [...kept.keys()],
    uri: async (name) => (kept.has(name) ? `memory:${name}` : null),
    remove: async (name) => void kept.delete(name),
    upload: async (name, { url, headers }) =>
      (await network.fetch(url, { method: "PUT", headers, body: kept.get(name) })).status,
  };
}

const signIns = new Set();

/** A new sign-in. A user's development tokens of the same second have the same claims, and are signed out together. */
export async function account(prefix, name = `${prefix}-${randomBytes(4).toString("hex")}`) {
  const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify({ name }) };
  return waitFor(
    async () => {
      const { token, user } = await (await network.fetch(`${url}/v1/dev/login`, request)).json();
      const claims = token.split(".")[1];
      expect(signIns.has(claims)).toBe(false);
      signIns.add(claims);
      return { url, name, token, userId: user.user_id };
    },
    { interval: 250 },
  );
}

export async function connect({ userId, token }) {
  const client = await Client.open({
    url,
    userId,
    token: () => token,
    platform: "web",
    version: "1.0.0",
    files: files({ store: outgoingFiles() }),
    ...network,
  });
  clients.push(client);
  client.start();
  await waitFor(() => expect(client.isSynced).toBe(true));
  return client;
}

/** Waits for the first push of this type to the phone. */
export const pushed = (type) =>
  waitFor(async () => {
    const accepted = await (await network.fetch(`${env.TERTULIA_EXPO_URL}/accepted`)).json();
    const message = accepted.find(({ to, data }) => to.includes(phone.token.slice(0, 22)) && data.type === type);
    expect(message).toBeDefined();
    return message;
  });
