// examples/expo/Announcements.tsx. tests/browser/rooms/club.test.mjs starts its back end, and runs this.

import "../screens/mocks";
import { network, phone } from "./phone";

import { expect, jest, test } from "@jest/globals";
import { act, fireEvent, render, screen } from "@testing-library/react-native";

import { connect, pushed, url } from "./cluster";
import { becomes } from "./mount";

const site = process.env.TERTULIA_SITE;
Object.assign(process.env, { EXPO_PUBLIC_TERTULIA_URL: url, EXPO_PUBLIC_APP_URL: site });
const App = jest.requireActual("../../../../../examples/expo/Announcements").default;

const press = async (name) => fireEvent.press(await screen.findByRole("button", { name }));
const tokenOf = async (user) => (await network.fetch(`${site}/token?user=${user}`)).json();

test("a follower is notified, reads offline, and unfollows", async () => {
  phone.isExpoGo = true;
  const headers = { authorization: `Bearer ${await tokenOf("bruno")}` };
  const get = async (path) => (await network.fetch(url + path, { headers })).json();
  const coach = await connect({ userId: "ana", token: await tokenOf("ana") });
  await becomes(() => coach.list().length, 1);
  const [channel] = coach.list();
  await render(<App />);
  await press(/^Club news/);
  await screen.findByText("1 watching");
  await coach.send(channel, "Welcome to the season");
  await screen.findByLabelText(/^Ana Ruiz: Welcome/);
  await screen.findByText(/Only those who run/);
  expect(screen.queryByText(/added|created/)).toBeNull();
  await becomes(async () => (await get("/v1/devices")).devices.length, 1);
  await becomes(async () => (await get("/v1/conversations")).conversations[0].read_seq, channel.log.knownSeq);

  await act(async () => phone.setOnline(false));
  await screen.unmount();
  await coach.send(channel, "No training today");
  const message = await pushed("message");
  expect(message).toMatchObject({ title: "Club news", body: "Ana Ruiz: No training today" });
  phone.tap(await phone.notify(message.data));
  await render(<App />);
  await screen.findByLabelText(/^Ana Ruiz: No training/);
  await screen.findByLabelText(/^Ana Ruiz: Welcome/);

  await act(async () => phone.setOnline(true));
  await screen.findByText(/watching/);
  await press("Unfollow");
  await screen.findByRole("button", { name: "Follow" });
  await act(async () => phone.setOnline(false));
  await screen.unmount();
  await render(<App />);
  await screen.findByText("No chats yet");
});
