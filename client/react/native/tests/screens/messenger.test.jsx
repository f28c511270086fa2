// The screens over a real client, and the client's scripted server.

import "./mocks";

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";

import { afterEach, beforeEach, expect, jest, test } from "@jest/globals";
import { act, fireEvent, render, screen, waitFor, configure } from "@testing-library/react-native";
import { Profiler } from "react";
import { AccessibilityInfo, BackHandler } from "react-native";
import { files, memoryFiles } from "tertulia-client/files";
import { ClientProvider } from "tertulia-react";
import "tertulia-react-native"; // The manual's example needs it: compile it outside of a test's time limit.
import { english, Messenger, Text } from "tertulia-react-native/screens";

import { Server, profileChanges, until } from "../../../../typescript/tests/support/server.mjs";
import { NativeContext, SessionContext } from "../../src/provider/context";
import { List } from "../../src/screens/ui/List";

configure({ asyncUtilTimeout: 30_000 });

let server, client, session, backHandlers;

beforeEach(async () => {
  // Updates come from a socket, outside of `act`.
  globalThis.IS_REACT_ACT_ENVIRONMENT = false;
  server = await new Server().listen();
  const users = [
    { user_id: "omar", name: "Omar" },
    { user_id: "mei", name: "Mei" },
  ];
  server.intercept = (type, data) =>
    type === "profile:sync" ? { reply: ["profile:changes", profileChanges(users, data)] } : undefined;
  session = {
    onTap: (listener) => void (session.tap = listener),
    showChat(id) {
      session.visible = id;
      return () => (session.visible = null);
    },
  };
  backHandlers = new Set();
  jest.spyOn(BackHandler, "addEventListener").mockImplementation((_, handler) => {
    backHandlers.add(handler);
    return { remove: () => backHandlers.delete(handler) };
  });
});

afterEach(async () => {
  await client.stop();
  server.stop();
});

async function show(element) {
  client = await server.client({ after() {} }, "ana", { files: files({ store: memoryFiles() }) });
  client.start();
  await until("the list", () => client.isSynced);
  await render(element, {
    wrapper: ({ children }) => (
      <ClientProvider client={client}>
        <SessionContext value={session}>{children}</SessionContext>
      </ClientProvider>
    ),
  });
}

const press = async (name) => fireEvent.press(await screen.findByRole("button", { name }));
const labelled = (label) => screen.findByLabelText(label);
const perform = (element, actionName) => fireEvent(element, "accessibilityAction", { nativeEvent: { actionName } });
const pressBack = () => act(() => void [...backHandlers].pop()());
const settle = () => act(() => client.request("ping"));

/** A part that records each render of anything inside it. */
const counting =
  (renders, nameOf) =>
  ({ Default, ...props }) => (
    <Profiler id="row" onRender={() => renders.push(nameOf(props))}>
      <Default {...props} />
    </Profiler>
  );

test("a new message renders one row, and typing renders none", async () => {
  server.write("mei", "ana", "Hello");
  for (let number = 1; number <= 12; number++) server.write("omar", "ana", `Number ${number}`);
  const [rows, chats] = [[], []];
  const parts = {
    Message: counting(rows, (it) => it.message.text),
    ConversationItem: counting(chats, (it) => it.chat.title),
  };
  await show(<Messenger parts={parts} />);
  await labelled(/^Mei.*Hello/);
  await press(/^Omar/);
  await labelled(/^Omar: Number 12/);
  await settle();
  expect(new Set(rows).size).toBe(12);

  rows.length = chats.length = 0;
  const { conversation_id } = server.write("omar", "ana", "One more");
  await labelled(/^Omar: One more/);
  await settle();
  expect(rows).toEqual(["One more"]);
  expect([...new Set(chats)]).toEqual(["Omar"]);

  await fireEvent.changeText(await labelled("Message"), "An answer");
  server.push("ana", "dm:typing", { conversation_id, user_id: "omar", typing: true, expires_in_ms: 60_000 });
  await screen.findByText("typing…");
  expect(rows).toEqual(["One more"]);
});

test("a screen reader hears each message, and can reply and follow links without gestures", async () => {
  const first = server.write("omar", "ana", "**Look** at https://example.org/map");
  const openLink = jest.fn();
  await show(<Messenger locale="en-GB" openLink={openLink} />);
  await press(/^Omar, 1 unread message, Look at/);
  const message = await labelled(/^Omar: Look at https:\/\/example.org\/map, \d+:\d\d$/);
  expect(message.props.accessibilityActions.flatMap((it) => it.label ?? [])).toEqual([
    "Options",
    "Reply",
    "https://example.org/map",
  ]);
  expect(screen.queryByText("Chats")).toBeNull();
  await perform(message, "https://example.org/map");
  expect(openLink.mock.calls).toEqual([["https://example.org/map"]]);
  await perform(message, "reply");
  await fireEvent.changeText(await labelled("Message"), "Thanks");
  await press("Send");
  await labelled(/^You: Thanks, .*, Sent$/);
  expect(server.heardOf("dm:send")[0].data.reply_to).toBe(first.id);
  server.write("omar", "ana", "Any time");
  await waitFor(() => expect(AccessibilityInfo.announceForAccessibility).toHaveBeenLastCalledWith("Omar: Any time"));
});

test("a notification opens its thread, and the back button closes a menu, the thread and the chat", async () => {
  const { id, conversation_id: conversationId } = server.write("omar", "ana", "Hello");
  await show(<Messenger />);
  await act(() => session.tap({ conversationId, threadId: id }));
  await perform(await labelled(/^Omar: Hello/), "activate");
  expect(session.visible).toBe(conversationId);
  for (const heading of ["Report", "Thread", "Omar"]) {
    await screen.findByText(heading);
    await pressBack();
  }
  await screen.findByText("Chats");
  expect([backHandlers.size, session.visible]).toEqual([0, null]);
});

test("nothing is marked as read while the messenger is not focused", async () => {
  const { conversation_id: conversationId } = server.write("omar", "ana", "Hello");
  await show(<Messenger focused={false} />);
  await act(() => session.tap({ conversationId }));
  await labelled(/^Omar: Hello/);
  await settle();
  expect([client.badge, backHandlers.size]).toEqual([1, 0]);
  await screen.rerender(<Messenger />);
  await waitFor(() => expect(client.badge).toBe(0));
});

test("a slow drag upwards stops following the end", async () => {
  server.write("omar", "ana", "Hello");
  await show(<Messenger />);
  await press(/^Omar/);
  await waitFor(() => expect(client.badge).toBe(0));
  const list = screen.getByTestId("messages");
  const sizes = { contentSize: { width: 400, height: 2000 }, layoutMeasurement: { width: 400, height: 900 } };
  for (let y = 1100; y > 1040; y -= 0.75)
    await fireEvent.scroll(list, { nativeEvent: { ...sizes, contentOffset: { x: 0, y } } });
  await labelled(english.toLatest);
});

test("a caption waits for photos that are still being scaled", async () => {
  server.write("omar", "ana", "Hello");
  let finish;
  const pickPhotos = () => new Promise((resolve) => (finish = resolve));
  await show(
    <NativeContext value={{ locale: "en", pickPhotos }}>
      <Messenger />
    </NativeContext>,
  );
  await press(/^Omar/);
  await fireEvent.changeText(await labelled("Message"), "The view");
  await press("Attach");
  await press("Photos");
  expect(await labelled("Send")).toBeDisabled();
  await act(async () => finish([]));
  expect(await labelled("Send")).toBeEnabled();
});

test("an app can override the messenger's components, wording, colours, menus and people search", async () => {
  server.write("omar", "ana", "order:17");
  server.write("omar", "ana", "Hola");
  const run = jest.fn();
  const Bubble = ({ Default, message }) =>
    message.text === "order:17" ? <Text>Pedido 17</Text> : <Default message={message} />;
  const menu = (entries, { type }) =>
    type === "message" ? [entries[0], { id: "own", label: "Traducir", run }] : entries;
  await show(
    <Messenger
      locale="es_MX"
      scheme="dark"
      theme={{ dark: { text: "#abcdef" } }}
      texts={{ chats: "Buzón" }}
      parts={{ Bubble }}
      menu={menu}
      findPeople={async () => [{ user_id: "omar", name: "Omar (tienda)" }]}
    />,
  );
  expect(await screen.findByText("Buzón")).toHaveStyle({ color: "#abcdef" });
  await press("Nuevo chat");
  await press(/Omar \(tienda\)$/);
  await screen.findByText("Pedido 17");
  await perform(await labelled(/: Hola/), "activate");
  await screen.findByText("Responder");
  expect(screen.queryByText("Denunciar")).toBeNull();
  await press("Traducir");
  expect(run).toHaveBeenCalledTimes(1);
});

test("a custom part that throws shows an error screen with a working Back button", async () => {
  server.write("omar", "ana", "Hello");
  const logged = jest.spyOn(console, "error").mockImplementation(() => {});
  await show(<Messenger parts={{ Bubble: ({ message }) => message.event.custom.missing }} />);
  await press(/^Omar/);
  await screen.findByText("Something went wrong");
  await press("Back");
  await screen.findByText("Chats");
  logged.mockRestore();
});

test("nothing is offered that the cluster forbids, and an outdated app says so", async () => {
  server.welcome = { users_open_direct: false, users_create_groups: false };
  await show(<Messenger />);
  await screen.findByText("No chats yet");
  expect(screen.queryByText("New chat")).toBeNull();
  server.intercept = () => ({ error: { code: "client_outdated", retryable: false } });
  server.close("ana", 1008, "client_outdated");
  await screen.findByText("This app is out of date");
});

test("whoever adds members sees who was left out", async () => {
  server.write("omar", "ana", "Hello");
  await show(<Messenger />);
  await screen.findByText("Omar");
  server.intercept = (type, { conversation_id: id, temp_id }) => {
    if (type !== "conversation:create") return undefined;
    const log = Object.assign(server.conversation(id, ["ana"]), { isGroup: true });
    const members = [{ user_id: "ana", role: "owner" }];
    return { reply: ["dm:ack", { message: server.commit(log, "ana", { kind: "created", temp_id, members }) }] };
  };
  await client.groups.create("Us", ["omar"]);
  await screen.findByText(/Omar.* could not be added\. Send an invitation/);
});

test("the details show and change which messages notify, and say why a choice was refused", async () => {
  server.write("omar", "ana", "Hello");
  await show(<Messenger />);
  await press(/^Omar/);
  server.intercept = (type, { change }) => {
    if (type !== "conversation:keep") return undefined;
    if (change.notify === "all") return { error: { code: "limit_reached", retryable: false } };
    return { reply: ["ok", { kept: { version: 1, ...change } }] };
  };
  await press(/details/i);
  await press(/Notify me of.*All messages/);
  await fireEvent.press(await screen.findByRole("checkbox", { name: "Nothing", checked: false }));
  await until("the choice", () => client.direct("omar").keptByServer.notify === "nothing");
  await press(/Notify me of.*Nothing/);
  await screen.findByRole("checkbox", { name: "Nothing", checked: true });
  await fireEvent.press(screen.getByRole("checkbox", { name: "All messages" }));
  await screen.findByText(/^Too many members/);
  await screen.findByRole("button", { name: /Notify me of.*Nothing/ });
  await pressBack();
  await pressBack();
  await labelled(/^Omar, .*Notifications are off/);
});

function encrypt({ conversation_id: id }) {
  const log = server.conversation(id);
  server.commit(log, "omar", { kind: "updated", settings: { seq: log.events.length + 1, encryption_on: true } });
}

test("an encrypted chat has a notice in place of the composer, and keeps what was typed on the phone", async () => {
  const first = server.write("omar", "ana", "Hello");
  server.write("ana", "omar", "Mine");
  server.write("mei", "ana", "Hi");
  const copyText = jest.fn(async () => {});
  await show(
    <NativeContext value={{ locale: "en", copyText }}>
      <Messenger />
    </NativeContext>,
  );
  await press(/^Omar/);
  const field = await labelled("Message");
  encrypt(first);
  await fireEvent.changeText(field, "A secret");
  await screen.findByText(english.cannotEncrypt);
  expect(screen.queryByLabelText("Message")).toBeNull();
  await until("the draft is saved", () => server.heardOf("conversation:keep").length > 0);
  await press("Copy text");
  expect(copyText.mock.calls).toEqual([["A secret"]]);
  await press("Discard");
  await waitFor(() => expect(screen.queryByText("A secret")).toBeNull());

  await perform(await labelled(/^You: Mine/), "activate");
  await screen.findByText("Forward");
  expect([screen.queryByText("Reply"), screen.queryByText("Edit")]).toEqual([null, null]);
  await press("Forward");
  await screen.findByRole("button", { name: /Mei$/ });
  expect(screen.queryByRole("button", { name: /Omar$/ })).toBeNull();
  expect(JSON.stringify(server.heard)).not.toContain("secret");
});

test("the encryption notice also shows in a thread and in Spanish, but not with an app's own composer", async () => {
  const first = server.write("omar", "ana", "Hola");
  encrypt(first);
  await show(<Messenger locale="es" />);
  await act(() => session.tap({ conversationId: first.conversation_id, threadId: first.id }));
  await screen.findByText("Hilo");
  await screen.findByText(/^Este chat está cifrado de extremo a extremo/);
  await screen.rerender(<Messenger parts={{ Composer: () => <Text>Own composer</Text> }} />);
  await screen.findByText("Own composer");
  expect(screen.queryByText(english.cannotEncrypt)).toBeNull();
});

/** The components that the code blocks of a page export. */
function examplesOf(page) {
  const blocks = readFileSync(require.resolve(`../../../../../docs/${page}`), "utf8").matchAll(
    /messenger.test.jsx -->\n```jsx\n([^]*?)```/g,
  );
  const exports = {};
  for (const [, source] of blocks) {
    const code = execFileSync(
      require.resolve("esbuild/bin/esbuild"),
      ["--loader=jsx", "--jsx=automatic", "--format=cjs"],
      { input: source },
    );
    Object.assign(exports, new Function("require", "module", `${code}; return module.exports`)(require, {}));
  }
  return exports;
}

test("the examples of docs/build/react.md work", async () => {
  const { App, ShopChat } = examplesOf("build/react.md");
  const order = server.write("omar", "ana", "Your order");
  order.app_data = { type: "order", number: 17 };
  await show(<App />);
  await press(/^Omar/);
  await labelled(/^Omar: Your order/);
  const { conversation_id: conversationId } = server.write("mei", "ana", "Hello");
  await screen.findByRole("button", { name: /Hello/ });
  await act(() => session.tap({ conversationId }));
  await labelled(/^Mei: Hello/);
  expect(client.shown.id).toBe(conversationId);
  await press("Back");
  await waitFor(() => expect(client.shown?.id).toBe(order.conversation_id));

  await screen.rerender(<ShopChat />);
  await screen.findByText("Inbox");
  await press(/^Omar, Order 17/);
  await screen.findByText("Order 17");
  await perform(await labelled(/^Omar: Order 17, \d/), "activate");
  await screen.findByText("Report");
  expect(screen.queryByText("Forward")).toBeNull();
});

test("a user's custom message has its data while unsent, and invalid data falls back to its text", async () => {
  server.write("omar", "ana", "A broken poll").custom = { type: "poll" };
  const logged = jest.spyOn(console, "error").mockImplementation(() => {});
  const Body = ({ data }) => <Text>{data.options.join(" or ")}</Text>;
  await show(<Messenger messageTypes={{ poll: { Body, preview: () => "A poll", fromUsers: true } }} />);
  await press(/^Omar/);
  await screen.findByText("A broken poll");
  await client.stop();
  await client.send(client.direct("omar"), { content: "Tea?", custom: { type: "poll", options: ["Tea", "coffee"] } });
  await screen.findByText("Tea or coffee");
  await labelled(/^You: A poll, .*Waiting to be sent$/);
  logged.mockRestore();
});

test("an unsent message is edited, and then deleted", async () => {
  server.write("omar", "ana", "Hello");
  await show(<Messenger />);
  await press(/^Omar/);
  await labelled(/^Omar: Hello/);
  await client.stop();
  await client.send(client.direct("omar"), "A tpyo");
  await perform(await labelled(/^You: A tpyo, .*Waiting to be sent$/), "activate");
  await press("Edit");
  await fireEvent.changeText(await labelled("Message"), "A typo");
  await press("Save");
  await perform(await labelled(/^You: A typo, .*Waiting to be sent$/), "activate");
  await press("Delete");
  await screen.findByText(english.deleteTitle);
  await press("Delete");
  await waitFor(() => expect(screen.queryByLabelText(/^You: A t/)).toBeNull());
  client.start();
  await until("an empty outbox", () => client.unsent.length === 0);
  expect(server.heardOf("dm:send")).toEqual([]);
});

test("a row's layout that arrives after the row has left the list is ignored", async () => {
  const list = (data) => <List data={data} renderItem={({ item }) => <Text>{item}</Text>} />;
  await show(list(["Omar", "Mei"]));
  let cell = await screen.findByText("Mei");
  while (!cell.props.onLayout) cell = cell.parent;
  const { onLayout } = cell.props;
  await screen.rerender(list(["Omar"]));
  await waitFor(() => expect(screen.queryByText("Mei")).toBeNull());
  expect(() => onLayout({ nativeEvent: { layout: { width: 400, height: 40 } } })).not.toThrow();
});

test("an app's card that throws is left out, and a message body that threw renders again after an edit", async () => {
  const order = server.write("omar", "ana", "Your order");
  order.app_data = { type: "order" };
  const logged = jest.spyOn(console, "error").mockImplementation(() => {});
  const Body = ({ data }) => <Text>{data.items.join()}</Text>;
  const ChatCard = ({ chat }) => <Text>{chat.appData.title}</Text>;
  await show(<Messenger parts={{ ChatCard }} messageTypes={{ order: { Body, preview: () => "An order" } }} />);
  await press(/^Omar/);
  await screen.findByText("Your order");
  const edit = { kind: "edit", message_id: order.id, message_seq: order.seq, content: "Your order" };
  const conversation = server.conversation(order.conversation_id);
  server.commit(conversation, "omar", { ...edit, app_data: { type: "order", items: ["Tea"] } });
  await screen.findByText("Tea");
  logged.mockRestore();
});
