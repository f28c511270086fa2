import assert from "node:assert/strict";
import { test } from "node:test";

import { notifyOfMessages } from "../model/notifications.js";
import { preferences } from "../model/preferences.js";
import { Client } from "../tertulia-client/index.js";

test("a notification closes when the user's token is gone", async () => {
  const shown = new Set();
  class Notification {
    static permission = "granted";
    constructor() {
      shown.add(this);
    }
    close() {
      shown.delete(this);
    }
  }
  Object.assign(globalThis, { Notification, addEventListener() {}, document: { querySelector() {} } });
  preferences.set({ notifies: true });
  const options = { url: "ws://127.0.0.1", userId: "ana", token: () => null, platform: "web", version: "1" };
  const client = await Client.open(options);
  client.met({ user_id: "bruno", name: "Bruno" });
  const chat = client.direct("bruno");
  const listeners = {};
  const on = client.on.bind(client);
  client.on = (name, listener) => on(name, (listeners[name] = listener));
  notifyOfMessages(client, () => {});

  const message = { kind: "message", id: "1", conversation_id: chat.id, seq: 1, sender_id: "bruno", content: "Hi" };
  await listeners.message({ ...message, created_at_ms: Date.now() }, chat);
  assert.equal(shown.size, 1);
  const stopped = new Promise((resolve) => on("stopped", resolve));
  client.start();
  await stopped;
  assert.equal(shown.size, 0);
  await client.stop();
});
