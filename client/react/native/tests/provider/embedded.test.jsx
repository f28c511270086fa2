import { phone } from "./phone";

import { beforeEach, expect, jest, test } from "@jest/globals";
import { act } from "@testing-library/react-native";
import { memoryStorage } from "tertulia-client";
import { expoSqlite } from "tertulia-client/sqlite";

import { userKey } from "../../../../typescript/src/model/ids.js";
import { inTurn } from "../../src/provider/account";
import { becomes, mount, textsOf } from "./mount";
import { CHAT, idOf, message, offlineAna, tray } from "./offline";

let ana, guest;
beforeEach(() => {
  ana = { ...offlineAna(), embedded: true };
  guest = { ...ana, userId: null, token: null };
});

const reaches = (app, state) => becomes(() => app.status.state, state);

/** A database that opens only when the test allows it. */
async function slowDatabase() {
  const database = await jest.requireMock("expo-sqlite").openDatabaseAsync(`${ana.storage.name}.db`);
  const calls = [];
  const openDatabase = () =>
    new Promise((resolve, fail) => calls.push({ open: () => resolve({ driver: expoSqlite(database) }), fail }));
  const call = async (index) => (await becomes(() => calls.length, index + 1), calls[index]);
  return { modules: { openDatabase }, call };
}

test("signing in, signing out and changing the user do not remount the app", async () => {
  const onSignedOut = jest.fn();
  const app = await mount({ ...guest, onSignedOut });
  const { instance } = app;
  await app.signOut();
  expect([app.status.state, app.client.isPlaceholder, app.push.status]).toEqual(["signed_out", true, "unavailable"]);
  expect([phone.prompts, app.native.locale, onSignedOut.mock.calls]).toEqual([0, "en-US", []]);

  app.update(ana);
  expect(app.status.state).toBe("opening");
  await reaches(app, "ready");
  await app.client.send(app.client.direct("bruno"), "for a while");
  await act(app.signOut);
  expect([app.status.state, app.client.isPlaceholder, onSignedOut.mock.calls]).toEqual(["signed_out", true, [[]]]);
  expect(phone.filesWith("for a while")).toEqual([]);

  app.update({ ...ana, userId: "carla" });
  await becomes(() => app.client.userId, "carla");
  expect([app.instance === instance, app.errors]).toEqual([true, []]);
});

test("a change of user keeps the outbox, and never shows the former user's client", async () => {
  const app = await mount(ana);
  await reaches(app, "ready");
  await app.client.send(app.client.direct("bruno"), "waiting");
  app.update({ userId: "carla", token: "carla's token" });
  expect(app.client.isPlaceholder).toBe(true);
  app.update(guest);
  app.update(ana);
  await reaches(app, "ready");
  expect(textsOf(app.client, app.client.direct("bruno"))).toEqual(["waiting"]);
});

test("a sign-out that the app calls after dropping its user still wipes, with that user's token", async () => {
  const tokens = [];
  const fetch = async (_, { headers }) => (tokens.push(headers.authorization), Promise.reject(new Error("offline")));
  const app = await mount({ ...ana, token: "ana's token", push: false, options: { fetch } });
  await reaches(app, "ready");
  await app.client.send(app.client.direct("bruno"), "left behind");
  const { signOut } = app;
  app.update({ userId: "carla", token: "carla's token", options: {} });
  await act(signOut);
  expect([phone.filesWith("left behind"), [...new Set(tokens)]]).toEqual([[], ["Bearer ana's token"]]);
});

/** A cluster that has registered the phone. It answers only REST. */
async function registeredAna(changes) {
  const calls = [];
  const fetch = async (url, { method }) => {
    if (url.includes("/v1/poll")) throw new TypeError("Network request failed");
    calls.push(`${method} ${new URL(url).pathname}`);
    return { ok: true, status: 200, text: async () => '{"device_id":"phone"}' };
  };
  const [entries, key] = [new Map(), `tertulia.push1.${userKey("ana")}`];
  const registration = { token: phone.token };
  entries.set(key, JSON.stringify({ wanted: registration, sent: { registration, id: "phone" } }));
  const props = { ...ana, options: { fetch, storage: memoryStorage(entries) }, ...changes };
  const app = await mount(props);
  await reaches(app, "ready");
  await app.client.send(app.client.direct("bruno"), "waiting");
  await act(() => phone.setAppState("background"));
  await phone.notify(message(1), "hers");
  await becomes(() => phone.scheduled.size, 1);
  return { app, calls, props, hasData: () => [...entries.values()].join().includes("waiting") };
}

test("a user who goes away gets no more notifications, and keeps their data until a sign-out", async () => {
  const { app, calls, hasData } = await registeredAna();
  app.update({ userId: undefined, token: null });
  await becomes(() => [calls, tray(), phone.scheduled.size], [["DELETE /v1/devices/phone"], [], 0]);
  expect([hasData(), phone.token === null]).toEqual([true, false]);

  app.update({});
  await reaches(app, "ready");
  expect(textsOf(app.client, app.client.direct("bruno"))).toEqual(["waiting"]);
  await becomes(() => app.client.push.state, "pending");

  app.update({ userId: null, token: null });
  await act(app.signOut);
  expect(hasData()).toBe(false);
});

test("a token of `null` invalidates the push token, because the cluster cannot be told", async () => {
  let token = "a token";
  const { app, hasData } = await registeredAna({ token: () => token });
  app.unmount();
  token = null;
  await act(() => phone.setAppState("active"));
  app.update({});
  await becomes(() => [phone.token, tray()], [null, []]);
  await act(async () => phone.setAppState("active"));
  expect([phone.token, hasData(), app.errors]).toEqual([null, true, []]);
});

test("the next user does not see the former one's notifications", async () => {
  const { app } = await registeredAna();
  app.update({ userId: "carla" });
  await becomes(tray, []);
});

test("an app that starts without its last user ends their notifications in front, and can sign them out", async () => {
  const { app: before, props, hasData } = await registeredAna();
  before.unmount();
  const timers = jest.spyOn(globalThis, "setTimeout");
  const waits = () => timers.mock.calls.filter(([, ms]) => ms === 10_000).map(([action]) => action);
  // With another name, the provider knows the user only from the storage, as in a new process.
  const app = await mount({ ...props, userId: null, token: null, storage: { name: "restarted" } });
  await act(() => inTurn(async () => {}));
  timers.mockClear();
  expect([phone.token === null, tray()]).toEqual([false, ["hers"]]);
  phone.setAppState("active");
  const [elapse] = waits();
  timers.mockRestore();
  elapse();
  await becomes(() => [phone.token, tray(), hasData()], [null, [], true]);
  app.unmount();

  await act((await mount({ ...props, userId: null, token: null, storage: { name: "again" } })).signOut);
  expect(hasData()).toBe(false);
});

test("a failed storage leaves the app on screen, and is retried by the user or on returning to the app", async () => {
  const { modules, call } = await slowDatabase();
  const app = await mount({ ...ana, modules });
  const { instance } = app;
  (await call(0)).fail(new Error("the storage timed out"));
  await becomes(() => [app.status.state, app.status.error?.message], ["failed", "the storage timed out"]);
  await act(app.status.retry);
  (await call(1)).fail(new Error("again"));
  await reaches(app, "failed");
  await act(() => phone.setAppState("active"));
  const last = await call(2);
  expect([app.status.state, phone.awake.size]).toEqual(["opening", 1]);
  last.open();
  await reaches(app, "ready");
  expect([app.instance === instance, app.errors.length, phone.awake.size]).toEqual([true, 2, 0]);
});

test("a sign-out while the storage opens waits for it, and never connects", async () => {
  const { modules, call } = await slowDatabase();
  const onSignedOut = jest.fn();
  const app = await mount({ ...ana, modules, onSignedOut });
  const { open } = await call(0);
  await act(() => Promise.all([app.signOut(), open()]));
  expect([app.status.state, onSignedOut.mock.calls.length, phone.prompts]).toEqual(["signed_out", 1, 0]);
});

test("a guest's tap on a notification is reported after sign-in, and the app's own notifications show", async () => {
  const notification = await phone.notify(message(1));
  const app = await mount({ ...guest, push: { shouldShow: (data) => data.offer === 1 } });
  await act(async () => {});
  phone.tap(notification);
  // Clear the last response, as an app does that handles its own taps.
  phone.lastResponse = null;
  for (const offer of [1, 2]) await phone.notify({ offer }, `offer ${offer}`);
  expect([app.taps, tray()]).toEqual([[], ["offer 1"]]);
  app.update(ana);
  await becomes(() => app.taps, [{ conversationId: CHAT, eventId: idOf(1) }]);
  expect(textsOf(app.client, app.client.conversation(CHAT))).toEqual(["text 1"]);
});

test("a tap waits while the storage opens, but not for another user", async () => {
  const { modules, call } = await slowDatabase();
  const [first, second] = [await phone.notify(message(1)), await phone.notify(message(2))];
  const app = await mount({ ...ana, modules });
  const { open } = await call(0);
  phone.tap(first);
  open();
  await becomes(() => app.taps.length, 1);
  app.update(guest);
  phone.tap(second);
  app.update({ userId: "carla" });
  await becomes(() => app.client.userId, "carla");
  expect(app.taps).toHaveLength(1);
});
