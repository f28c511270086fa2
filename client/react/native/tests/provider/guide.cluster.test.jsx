// tests/mobile/guide.test.mjs runs this with the guide's own App.tsx and the installed tarballs.

import "../screens/mocks";
import { phone, PLACEHOLDER } from "./phone";

import { expect, jest, test } from "@jest/globals";
import { act, fireEvent, render, screen } from "@testing-library/react-native";

import { account, connect, pushed, url } from "./cluster";
import { becomes, textsOf } from "./mount";

process.env.EXPO_PUBLIC_TERTULIA_URL = url;
const App = jest.requireActual("../../../../../examples/expo/App").default;

const press = async (name) => fireEvent.press(await screen.findByRole("button", { name, disabled: false }));

async function write(text) {
  await fireEvent.changeText(await screen.findByLabelText("Mensaje"), text);
  await press("Enviar");
  await screen.findByText(new RegExp(text));
}

test("the Tertulia packages resolve to the packed copies", () => {
  for (const name of ["client", "react", "react-native", "react-native/screens"])
    expect(require.resolve(`tertulia-${name}`)).toContain(process.env.PACKED);
});

test("a Spanish phone sends a photo offline, restarts, and opens a group's notification offline", async () => {
  Object.assign(phone, { language: "es-ES", isExpoGo: true });
  const [ana, bruno] = [await account("ana"), await connect(await account("bruno"))];
  await bruno.setProfile({ name: "Bruno" });
  await render(<App />);
  await fireEvent.changeText(await screen.findByLabelText("Name"), ` ${ana.name.replace("ana-", "Aná ")} `);
  await press("Sign in");
  const group = await bruno.groups.create("Montañeros", [ana.userId]);
  bruno.show(group);
  await press(/^Montañeros/);
  await write("Ya salgo");
  await becomes(() => textsOf(bruno, group), ["Ya salgo"]);

  await act(async () => phone.setOnline(false));
  phone.photos = [{ fileName: "cima.heic", width: 4032, height: 3024, pixels: "the summit", gps: "42.6N" }];
  await press("Adjuntar");
  await press("Fotos");
  await screen.findByLabelText("Quitar: cima.jpg");
  await write("La cima");
  await write("Sin cobertura");
  await screen.unmount();
  await render(<App />);
  await press(/^Montañeros/);
  await screen.findByTestId("photo");
  expect(textsOf(bruno, group)).toEqual(["Ya salgo"]);

  await act(async () => phone.setOnline(true));
  await becomes(() => textsOf(bruno, group), ["Ya salgo", "La cima", "Sin cobertura"]);
  const photo = group.log.events.find((it) => it.content === "La cima");
  expect(await (await fetch(await bruno.files.link(photo, 0))).json()).toEqual({
    width: 2048,
    height: 1536,
    pixels: "the summit",
  });
  expect(JSON.stringify(photo)).toContain(PLACEHOLDER);

  const headers = { authorization: `Bearer ${ana.token}` };
  await becomes(async () => (await (await fetch(`${url}/v1/devices`, { headers })).json()).devices.length, 1);
  await act(async () => phone.setOnline(false));
  await screen.unmount();
  await bruno.send(group, {
    files: [{ source: new TextEncoder().encode("the valley"), name: "valle.jpg", content_type: "image/jpeg" }],
  });
  const message = await pushed("message");
  expect(message).toMatchObject({ title: "Montañeros", body: "Bruno: 📷 Foto" });

  phone.tap(await phone.notify(message.data));
  await render(<App />);
  await becomes(() => screen.getAllByTestId("photo").length, 2);
  await act(async () => phone.setOnline(true));
  await becomes(() => phone.filesWith("the valley").length, 1);
});
