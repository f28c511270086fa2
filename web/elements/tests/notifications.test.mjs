import assert from "node:assert/strict";
import { test } from "node:test";

import { notifyOfMessages } from "../model/notifications.js";
import { preferences } from "../model/preferences.js";
import { Client } from "../tertulia-client/index.js";

/** A page that notifies Ana. `settings` answers `GET /v1/notifications`. */
async function page(t, settings = () => ({ previews: true })) {
  const shown = new Set();
  class Notification {
    static permission = "granted";
    constructor(title, { body }) {
      shown.add(Object.assign(this, { title, body }));
    }
    close() {
      shown.delete(this);
    }
  }
  Object.assign(globalThis, { Notification, addEventListener() {}, document: { querySelector() {} } });
  preferences.set({ notifies: true });
  const options = { url: "ws://127.0.0.1", userId: "ana", token: () => null, platform: "web", version: "1" };
  const client = await Client.open(options);
  t.after(() => client.stop());
  client.rest = async () => settings();
  client.met({ user_id: "bruno", name: "Bruno" });
  const chat = client.direct("bruno");
  const listeners = {};
  const on = client.on.bind(client);
  client.on = (name, listener) => on(name, (listeners[name] = listener));
  notifyOfMessages(client, () => {});
  /** Resolves with the notification that a new message causes, if any. */
  async function receive(fields) {
    shown.clear();
    const message = { kind: "message", id: "1", conversation_id: chat.id, seq: 1, sender_id: "bruno", content: "Hi" };
    await listeners.message({ ...message, created_at_ms: Date.now(), ...fields }, chat);
    return [...shown].map(({ title, body }) => `${title} | ${body}`)[0];
  }
  return { client, on, shown, receive };
}

const HIDDEN = "New message | Open the app to read it";

test("a notification closes when the user's token is gone", async (t) => {
  const { client, on, shown, receive } = await page(t);
  assert.equal(await receive(), "Bruno | Hi");
  const stopped = new Promise((resolve) => on("stopped", resolve));
  client.start();
  await stopped;
  assert.equal(shown.size, 0);
});

test("a notification never has the text of a disappearing message", async (t) => {
  const { receive } = await page(t);
  assert.equal(await receive({ timer: { after_s: 60, from: "reading" } }), "Bruno | New message");
});

test("a notification has no name or text without previews, or until that setting is known", async (t) => {
  t.mock.timers.enable({ apis: ["Date"], now: Date.now() });
  let previews;
  const { receive } = await page(t, () => (previews === undefined ? Promise.reject(new Error("lost")) : { previews }));
  for (const [setting, expected] of [
    [undefined, HIDDEN],
    [true, "Bruno | Hi"],
    [undefined, "Bruno | Hi"],
    [false, HIDDEN],
  ]) {
    previews = setting;
    t.mock.timers.tick(60_000);
    assert.equal(await receive(), expected);
  }
});

test("nothing notifies in quiet hours, whose time zone overrides their offset", async (t) => {
  const night = { from_minute: 22 * 60, to_minute: 7 * 60, utc_offset: 60 };
  const madrid = { ...night, time_zone: "Europe/Madrid" };
  t.mock.timers.enable({ apis: ["Date"] });
  for (const [quiet_hours, time, isQuiet] of [
    [madrid, "2027-07-01T19:59Z", false],
    [madrid, "2027-07-01T20:00Z", true],
    [madrid, "2027-07-01T22:30Z", true],
    [madrid, "2027-07-02T05:00Z", false],
    [madrid, "2027-01-01T20:30Z", false],
    [night, "2027-07-01T20:30Z", false],
    [{ ...night, time_zone: "Not/Known" }, "2027-07-01T21:00Z", true],
    [{ from_minute: 840, to_minute: 960, utc_offset: -300 }, "2027-07-01T19:30Z", true],
    [{ from_minute: 0, to_minute: 0, utc_offset: 0 }, "2027-07-01T00:00Z", false],
  ]) {
    t.mock.timers.setTime(Date.parse(time));
    const { receive } = await page(t, () => ({ previews: true, quiet_hours }));
    assert.equal(await receive({ mentions: ["ana"] }), isQuiet ? undefined : "Bruno | Hi", time);
  }
});
