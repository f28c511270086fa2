import { phone } from "./phone";

import { beforeEach, expect, jest, test } from "@jest/globals";
import { act } from "@testing-library/react-native";
import { expoSqlite } from "tertulia-client/sqlite";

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
