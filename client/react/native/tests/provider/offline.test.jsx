import { phone } from "./phone";

import { beforeEach, expect, jest, test } from "@jest/globals";
import { act, fireEvent, render, screen } from "@testing-library/react-native";
import fs from "node:fs";
import { Linking, Platform, Text } from "react-native";
import { expoSqlite } from "tertulia-client/sqlite";
import { listView } from "tertulia-client/views";
import { TertuliaProvider } from "tertulia-react-native";

import { expoNotifications } from "../../src/provider/expo/notifications";
import { becomes, mount, textsOf } from "./mount";
import { CHAT, drawnByAndroid, idOf, message, offlineAna, OTHER, tray } from "./offline";

let ana;
beforeEach(() => void (ana = offlineAna()));

test("each user has their own outbox, and changes of other props keep the client", async () => {
  const app = await mount(ana);
  const { client } = app;
  await client.send(client.direct("bruno"), "waiting");
  await act(async () => app.update({ token: () => ana.token(), push: {}, locale: "es" }));
  expect([app.client === client, app.native.locale]).toEqual([true, "es"]);
  app.update({ userId: "carla" });
  await becomes(() => app.client.userId, "carla");
  expect(app.client.list()).toEqual([]);
  app.update({});
  await becomes(() => textsOf(app.client, app.client.direct("bruno")), ["waiting"]);
  expect(app.errors).toEqual([]);
});

test.each([
  ["android", true],
  ["ios", undefined],
])("on %s, a registration has draws: %s", async (system, draws) => {
  Platform.OS = system;
  const { token } = expoNotifications({ getDevicePushTokenAsync: async () => ({ data: "a token" }) }, {});
  expect((await token()).draws).toBe(draws);
});

test("a corrupt database is replaced", async () => {
  fs.writeFileSync(`${phone.root}/${ana.storage.name}.db`, "not a database ".repeat(100));
  const { client, errors } = await mount(ana);
  await client.send(client.direct("bruno"), "after the repair");
  expect(errors.map((it) => it.code)).toEqual(["corrupt"]);
  expect(phone.filesWith("after the repair")).not.toEqual([]);
});

/** Leaves an unsent message in a database in which every other table is overwritten. */
async function mountDamaged() {
  const first = await mount(ana);
  await first.client.send(first.client.direct("bruno"), "in a damaged file");
  await first.client.stop();
  first.unmount();
  const name = `${ana.storage.name}.db`;
  const database = await jest.requireMock("expo-sqlite").openDatabaseAsync(name);
  const pages = await database.getAllAsync(
    "SELECT rootpage FROM sqlite_master WHERE rootpage > 0 AND tbl_name NOT IN ('tertulia_value', 'tertulia_format')",
  );
  const bytes = fs.readFileSync(`${phone.root}/${name}`);
  for (const { rootpage } of pages) bytes.fill("damage", (rootpage - 1) * 4096, rootpage * 4096);
  ana = offlineAna();
  fs.writeFileSync(`${phone.root}/${ana.storage.name}.db`, bytes);
  return mount(ana);
}
const isDamaged = () => phone.filesWith("damagedamage").includes(`${ana.storage.name}.db`);

test("a damaged database is kept until its outbox is empty", async () => {
  const first = await mountDamaged();
  await becomes(() => first.errors[0]?.code, "corrupt");
  first.unmount();
  const { client, unmount } = await mount(ana);
  expect([textsOf(client, client.direct("bruno")), isDamaged()]).toEqual([["in a damaged file"], true]);
  client.discard(client.outgoing(client.direct("bruno"))[0]);
  unmount();
  expect([(await mount(ana)).errors, isDamaged()]).toEqual([[], false]);
});

test("a sign-out deletes a database that is too damaged to wipe", async () => {
  await act((await mountDamaged()).signOut);
  expect(isDamaged()).toBe(false);
});

test("a storage that does not open is shown, and can be tried again", async () => {
  const database = await jest.requireMock("expo-sqlite").openDatabaseAsync("own.db");
  const openDatabase = jest
    .fn(async () => ({ driver: expoSqlite(database) }))
    .mockRejectedValueOnce(new Error("disk is full"));
  await render(
    <TertuliaProvider {...ana} modules={{ openDatabase }} onError={() => {}}>
      <Text>open</Text>
    </TertuliaProvider>,
  );
  await screen.findByText("disk is full");
  await fireEvent.press(screen.getByText("Try again"));
  await screen.findByText("open");
});

test("with native modules set to null, push and the photo picker are unavailable", async () => {
  const app = await mount({ ...ana, modules: { openDatabase: null, fileStore: null, notifications: null } });
  expect([app.push.status, app.native.pickPhotos, phone.prompts]).toEqual(["unavailable", undefined, 0]);
  expect(app.errors[0].message).toContain("install expo-sqlite");
});

test("overriding a native function also replaces or disables the related built-in one", async () => {
  const openFile = jest.fn(async () => {});
  const { native } = await mount({ ...ana, modules: { pickPhotos: async () => [], takePhoto: null, openFile } });
  await native.shareFile({ uri: "file:///a" });
  expect([native.pickMedia, native.recordVideo, openFile.mock.calls.length]).toEqual([undefined, undefined, 1]);
});

test("the clock setting and the time zone are read again on returning to the app", async () => {
  const app = await mount(ana);
  expect(app.native).toMatchObject({ uses24HourClock: false, timeZone: "Europe/Madrid" });
  phone.calendar = { uses24hourClock: true, timeZone: "America/New_York" };
  await act(async () => phone.setAppState("active"));
  expect(app.native).toMatchObject({ uses24HourClock: true, timeZone: "America/New_York" });
});

test("a chat that is known only from a notification has its title, after a restart too", async () => {
  phone.tap(await phone.notify(message(1), "first", "Desk lamp"));
  const titles = (client) =>
    listView(client)
      .getSnapshot()
      .items.map((it) => it.title);
  const first = await mount(ana);
  expect(titles(first.client)).toEqual(["Desk lamp"]);
  first.unmount();
  expect(titles((await mount(ana)).client)).toEqual(["Desk lamp"]);
});

test("the permission prompt can be deferred, and after a denial the settings open", async () => {
  Platform.OS = "android";
  Object.assign(phone, { answer: "denied", language: "es-MX" });
  const app = await mount({ ...ana, push: { ask: false } });
  await becomes(() => app.push.status, "undetermined");
  expect(phone.prompts).toBe(0);
  expect(phone.channels.messages).toMatchObject({ name: "Mensajes", enableVibrate: true });
  await act(app.push.enable);
  await act(app.push.enable);
  expect([app.push.status, phone.prompts, Linking.openSettings.mock.calls.length]).toEqual(["denied", 1, 1]);
});

test("a start in the background shows no prompt until the app is in front", async () => {
  phone.setAppState("background");
  const app = await mount(ana);
  await becomes(() => app.push.status, "undetermined");
  await act(() => phone.setAppState("active"));
  await becomes(() => app.client.push.state, "pending");
  expect([phone.prompts, phone.badge]).toEqual([1, null]);
});

test("the tap that starts the app is reported once, with the messages of all notifications", async () => {
  await phone.notify(message(1));
  const tapped = await phone.notify(message(2));
  phone.tap(tapped);
  const app = await mount(ana);
  phone.tap(tapped);
  phone.tap(await phone.notify(message(3, OTHER, "carla")));
  expect(app.taps).toEqual([{ conversationId: CHAT, eventId: idOf(2) }]);
  expect(textsOf(app.client, app.client.conversation(CHAT))).toEqual(["text 1", "text 2"]);
  app.unmount();
  expect((await mount(ana)).taps).toEqual([]);
  phone.tap(await phone.notify({ offer: 1 }));
  expect(phone.lastResponse.notification.request.content.data).toEqual({ offer: 1 });
});

test("no notification is shown for the open chat, or for another user", async () => {
  const app = await mount(ana);
  await phone.notify(message(1), "before");
  expect(tray()).toEqual(["before"]);
  app.update({ visible: CHAT });
  await phone.notify(message(2), "open");
  await phone.notify(message(3, OTHER), "other chat");
  await phone.notify(message(4, OTHER, "carla"), "other user");
  await phone.notify(null, "the app's own");
  await becomes(tray, ["other chat", "the app's own"]);
});

test("a withdrawal push removes notifications and sets the badge while the app is unmounted", async () => {
  const app = await mount(ana);
  await becomes(() => app.client.push.state, "pending");
  app.unmount();
  phone.setAppState("background");
  for (const seq of [1, 2, 3, 4]) await phone.notify(message(seq), `${seq}`);
  for (const tag of [CHAT, OTHER]) await phone.notify({}, drawnByAndroid(tag));
  const withdrawal = { type: "withdraw", user_id: "ana", conversation_id: CHAT };
  await phone.notifySilently({ ...withdrawal, up_to_seq: "2", badge: "3" });
  await phone.notifySilently({ ...withdrawal, event_id: idOf(4), badge: "2" });
  await phone.notifySilently({ ...withdrawal, conversation_id: 7, badge: "9" });
  expect([tray(), phone.badge]).toEqual([["3", drawnByAndroid(OTHER)], 2]);
});

test("an offline sign-out wipes the phone, and invalidates the push token when the network is back", async () => {
  Platform.OS = "android";
  const onSignedOut = jest.fn();
  const { client, native, signOut } = await mount({ ...ana, onSignedOut });
  phone.photos = [{ width: 1, height: 1, pixels: "a secret" }];
  await client.send(client.direct("bruno"), { content: "a secret", files: await native.pickPhotos() });
  await phone.notify(message(1));
  for (const tag of [OTHER, "offer"]) await phone.notify({}, drawnByAndroid(tag));
  expect(phone.filesWith("a secret").length).toBeGreaterThanOrEqual(3);
  await act(() => Promise.all([signOut(), signOut()]));
  expect([phone.filesWith("a secret"), tray(), onSignedOut.mock.calls.length]).toEqual([
    [],
    [drawnByAndroid("offer")],
    1,
  ]);
  expect(phone.token).not.toBeNull();
  phone.setOnline(true);
  await becomes(() => phone.token, null);
});

test("a document picked on Android is copied, so it can be sent after the original is gone", async () => {
  Platform.OS = "android";
  const { client, native } = await mount(ana);
  phone.document = "lease.pdf";
  fs.writeFileSync(`${phone.root}/lease.pdf`, "the lease");
  const files = await native.pickFiles();
  fs.rmSync(`${phone.root}/lease.pdf`);
  await client.send(client.direct("bruno"), { files });
  expect(phone.filesWith("the lease")).toHaveLength(2);
});

test("Android's repeated reports of the same network do not reach the client", async () => {
  Platform.OS = "android";
  const { client } = await mount(ana);
  const network = jest.spyOn(client, "network").mockImplementation(() => {});
  for (const isConnected of [true, true, true, false, true, false]) phone.setOnline(isConnected);
  expect(network.mock.calls.flat()).toEqual([true, false, true, false]);
});
