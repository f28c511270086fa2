// The encryption's screens over a real client, with a stand-in for the encryption.

import "./mocks";

import { afterEach, beforeEach, expect, jest, test } from "@jest/globals";
import { act, configure, fireEvent, render, screen, waitFor } from "@testing-library/react-native";
import { useState } from "react";
import { AccessibilityInfo, Pressable } from "react-native";
import { directConversationId, newUlid } from "tertulia-client";
import { ClientProvider } from "tertulia-react";
import { Button, Messenger, ScreensProvider, useOverlay } from "tertulia-react-native/screens";

import { FakeEncryption, RECOVERY_KEY, refused, sealed } from "../../../../typescript/tests/support/encryption.mjs";
import { Server, profileChanges, until } from "../../../../typescript/tests/support/server.mjs";
import { encryption, RecoverySheet, useRecovery } from "../../../encryption/src";
import { EncryptionContext } from "../../src/provider/encryption";

// Without its engines and its storage.
jest.mock("../../../encryption/src/core", () => ({
  encryption: () => ({}),
  useEncryption: () =>
    require("react").useContext(require("../../src/provider/encryption").EncryptionContext)?.device ?? null,
}));

configure({ asyncUtilTimeout: 30_000 });

let server, client, device;

beforeEach(async () => {
  // Updates come from a socket, outside of `act`.
  globalThis.IS_REACT_ACT_ENVIRONMENT = false;
  server = await new Server().listen();
  const users = [{ user_id: "omar", name: "Omar" }];
  server.intercept = (type, data) =>
    type === "profile:sync" ? { reply: ["profile:changes", profileChanges(users, data)] } : undefined;
});

afterEach(async () => {
  await client.stop();
  server.stop();
});

const commit = (sender, fields) =>
  server.commit(server.conversation(directConversationId("ana", "omar"), ["ana", "omar"]), sender, fields);
const press = async (name) => fireEvent.press(await screen.findByRole("button", { name }));
const settle = () => act(() => client.request("ping"));

async function show(fields, element = <Messenger onSignIn={() => {}} />) {
  device = new FakeEncryption(fields);
  client = await server.client({ after() {} }, "ana", { encryption: device });
  client.start();
  await until("the list", () => client.isSynced);
  await render(
    <ClientProvider client={client}>
      <EncryptionContext value={{ device, screens: encryption().screens }}>{element}</EncryptionContext>
    </ClientProvider>,
  );
}

test("a banner and a screen reader get the decrypted text", async () => {
  commit("omar", sealed("Hello"));
  await show();
  await screen.findByRole("button", { name: /^Omar.*Hello/ });
  await press("Settings");
  await settle();
  const announce = AccessibilityInfo.announceForAccessibility;
  commit("omar", sealed("At noon"));
  await waitFor(() => expect(announce).toHaveBeenLastCalledWith("Omar, At noon"));
  await press("Back");
  await press(/^Omar/);
  await screen.findByLabelText(/^Omar: At noon/);
  commit("omar", sealed("Or later"));
  await waitFor(() => expect(announce).toHaveBeenLastCalledWith("Omar: Or later"));
  expect(JSON.stringify(announce.mock.calls)).not.toContain("Encrypted message");
});

test("Encrypt says that it is for everybody, and changes the chat's setting", async () => {
  server.welcome = { encryption: "allowed" };
  commit("omar", { content: "Hello" });
  await show({ isOn: false });
  for (const name of [/^Omar/, /Details$/, "Encryption"]) await press(name);
  await screen.findByText(/for everybody in the chat/);
  await press("Encrypt");
  await until("the update", () => server.heardOf("conversation:update").length > 0);
  expect(server.heardOf("conversation:update")[0].data.change).toEqual({ settings: { encryption_on: true } });
});

test("a link in an encrypted chat is previewed only with encryptedLinkPreviews", async () => {
  const linkPreview = jest.fn(async () => ({ title: "The lake" }));
  function App() {
    const [asks, setAsks] = useState(false);
    return (
      <>
        <Pressable role="button" aria-label="Allow" onPress={() => setAsks(true)} />
        <Messenger linkPreview={linkPreview} encryptedLinkPreviews={asks} />
      </>
    );
  }
  commit("omar", sealed("Hello"));
  await show(undefined, <App />);
  await press(/^Omar/);
  const field = await screen.findByLabelText("Message");
  await fireEvent.changeText(field, "https://example.org/secret");
  // A lookup starts after 500 ms, and a draft is stored after 800 ms.
  await until("the stored draft", () => client.direct("omar").localDraft || client.direct("omar").kept.draft);
  expect(linkPreview).not.toHaveBeenCalled();
  await press("Allow");
  await screen.findByText("The lake");
});

test("a chat that refuses encryption has a notice in place of the composer, and does not offer Encrypt", async () => {
  server.welcome = { encryption: "never" };
  commit("omar", { content: "Hello" });
  await show();
  await press(/^Omar/);
  await screen.findByText("This chat does not allow encrypted messages.");
  expect([screen.queryByLabelText("Message"), screen.queryByText(/^Messages in this chat/)]).toEqual([null, null]);
  await press("Continue without encryption");
  await screen.findByLabelText("Message");
  await press(/Details$/);
  await screen.findByText("Report");
  expect(screen.queryByText("Encryption")).toBeNull();
});

test("an app that always encrypts offers no way to continue without it", async () => {
  server.welcome = { encryption: "never" };
  commit("omar", { content: "Hello" });
  await show({ alwaysEncrypts: true });
  await press(/^Omar/);
  await screen.findByText("This chat does not allow encrypted messages.");
  expect(screen.queryByText("Continue without encryption")).toBeNull();
});

const tablet = () => ({ id: newUlid(), name: "Tablet", state: "known", isVerified: false, seenAtMs: Date.now() });

async function removeTablet() {
  await press(/^Tablet/);
  await press("Remove device");
  await screen.findByText(/may stay signed in/);
  await press("Remove device");
}

test("an encrypted chat offers a recovery key until there is one", async () => {
  commit("omar", sealed("Hello"));
  await show();
  for (const name of [/^Omar/, "Set up", "Create a recovery key"]) await press(name);
  await screen.findByText(/CCCC\s+DDDD/);
  await press("I have saved it");
  await fireEvent.changeText(screen.getByLabelText(/last four/), "dddd");
  await press("Confirm");
  await screen.findByText(/^Messages in this chat/);
});

test("the sign-out screen warns about encrypted messages, and offers to create a recovery key", async () => {
  await show();
  for (const name of ["Settings", "Sign out"]) await press(name);
  await screen.findByText(/you can never read your encrypted messages again/);
  await press("Create a recovery key");
  await screen.findByText(/^With a recovery key/);
});

test("on a new phone, a user who has lost the recovery key can create a new one", async () => {
  commit("omar", sealed("Hello"));
  await show({ backup: RECOVERY_KEY });
  for (const name of [/^Omar/, "Restore", "I lost my key"]) await press(name);
  await screen.findByText(/^Do you still have a device/);
  await press("Create a new recovery key");
  await screen.findByText(/^The new key replaces the old one/);
  await press("Create a new recovery key");
  await screen.findByText(/CCCC\s+DDDD/);
});

test("with a supplied secret no screen mentions a key, and removing a device offers to replace the secret", async () => {
  commit("omar", sealed("Hello"));
  await show({ hasSuppliedSecret: true, otherDevices: [tablet()] });
  const mentions = () => screen.queryAllByText(/recovery key/i);
  for (const name of [/^Omar/, /^Messages in this chat/]) await press(name);
  await screen.findByText("Your devices");
  expect(mentions()).toEqual([]);
  for (const name of ["Close", "Back", "Settings"]) await press(name);
  await screen.findByText("Your devices");
  expect(mentions()).toEqual([]);
  await press("Sign out");
  await screen.findByText("Sign out?");
  expect(mentions()).toEqual([]);
  for (const name of ["Cancel", "Your devices"]) await press(name);
  await removeTablet();
  await waitFor(() => expect(device.calls).toEqual(["replaceSuppliedSecret"]));
});

test("after a removal a chat and a sign-out say that new messages are not backed up", async () => {
  commit("omar", sealed("Hello"));
  await show({ backup: RECOVERY_KEY, key: RECOVERY_KEY, otherDevices: [tablet()] });
  for (const name of ["Settings", "Your devices"]) await press(name);
  await removeTablet();
  for (const name of ["Not now", "Sign out"]) await press(name);
  await screen.findByText(/^New messages have not been backed up/);
  for (const name of ["Cancel", "Back", /^Omar/]) await press(name);
  await screen.findByText(/^New messages are not backed up until/);
  for (const name of ["Review", "Create a new recovery key"]) await press(name);
  await screen.findByText(/CCCC\s+DDDD/);
  expect(screen.queryByText(/^New messages are not backed up until/)).toBeNull();
});

test("at the limit of devices a chat names the cause, and offers to remove one", async () => {
  commit("omar", sealed("Hello"));
  await show({ refusal: refused("limit_reached"), otherDevices: [tablet()] });
  await press(/^Omar/);
  await screen.findByText(/^You have too many devices/);
  await press("Review");
  await removeTablet();
  await screen.findByText(/^Keep your messages/);
});

test("an app can open the recovery sheet from its own button, and restore a backup there", async () => {
  function Prompt() {
    const [recovery, { open }] = [useRecovery(), useOverlay()];
    return <Button label={`Recovery: ${recovery}`} onPress={() => open(<RecoverySheet />)} />;
  }
  await show(
    { backup: RECOVERY_KEY },
    <ScreensProvider>
      <Prompt />
    </ScreensProvider>,
  );
  await press("Recovery: locked");
  await fireEvent.changeText(await screen.findByPlaceholderText("Recovery key"), RECOVERY_KEY);
  await press("Restore");
  await screen.findByText("Recovery: used");
});

test("one line stands for unreadable messages, and leads to the recovery key", async () => {
  for (const text of ["One", "Two", "Three"]) commit("omar", sealed(text, { isOld: true }));
  await show({ backup: RECOVERY_KEY });
  await press(/^Omar/);
  await screen.findByText("3 messages cannot be read on this device.");
  await press("Enter recovery key");
  await fireEvent.changeText(await screen.findByPlaceholderText("Recovery key"), RECOVERY_KEY);
  await press("Restore");
  await screen.findByLabelText(/^Omar: Two/);
  expect(screen.queryByText(/cannot be read/)).toBeNull();
});

test("a sender sees who cannot read a message, and it is sent again only when they ask", async () => {
  const { id } = commit("ana", sealed("Hello"));
  await show({ unreadableBy: new Map([[id, ["omar"]]]) });
  await press(/^Omar/);
  await screen.findByText("Omar cannot read this message.");
  expect(device.calls).toEqual([]);
  await press("Send again");
  await waitFor(() => expect(screen.queryByText(/cannot read this message/)).toBeNull());
  expect(device.calls).toEqual(["sendAgain"]);
});

test("the user must confirm that they replaced the recovery key elsewhere before entering the new one", async () => {
  commit("omar", sealed("Hello"));
  let replacement = { id: "recovery", atMs: Date.UTC(2026, 2, 15, 12) };
  const acceptReplacement = async (id) => id === replacement.id && (replacement = null);
  await show({ backup: RECOVERY_KEY, backupReplacement: async () => replacement, acceptReplacement });
  await press(/^Omar/);
  await screen.findByText(/^Your recovery key was replaced on .*2026\. Was that you\?/);
  for (const name of ["Review", "Yes, that was me"]) await press(name);
  await screen.findByText(/^Enter your recovery key/);
});

test("Send again asks before it writes to a device that is not verified", async () => {
  const { id } = commit("ana", sealed("Hello"));
  await show({ unreadableBy: new Map([[id, ["omar"]]]), otherDevices: [tablet()] });
  for (const name of [/^Omar/, "Send again"]) await press(name);
  await screen.findByText(/a new device of .?Omar/);
  expect(device.calls).toEqual([]);
  await press("Send again");
  await waitFor(() => expect(device.calls).toEqual(["sendAgain"]));
});
