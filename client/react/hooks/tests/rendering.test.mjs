import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

import { buildSync } from "esbuild";
import { StrictMode, createElement as h, memo, useState } from "react";
import { renderToString } from "react-dom/server";
import { memoryStorage } from "tertulia-client";
import { push } from "tertulia-client/push";
import {
  ClientProvider,
  useClient,
  useComposer,
  useComposerActions,
  useConnection,
  useConversation,
  useConversations,
  useLookUp,
  useMessages,
  useOpenClient,
  usePeopleSearch,
  useProfile,
  useThread,
  useTyping,
  useUnread,
} from "tertulia-react";

import { ANA, BRUNO, DIRECT, ME, hook, ok, screen, stage, strictly, until } from "./stage.mjs";

const optionsOf = ({ url }, userId) => ({ url, userId, token: () => userId, platform: "web", version: "1" });

test("a new message renders only its row, a key press only the field, and typing only the indicator", async (t) => {
  const { server, showing, push, answers } = await stage(t);
  answers["conversation:keep"] = () => null;
  const { client } = await showing(...Array.from({ length: 40 }, (_, n) => `text ${n}`));
  const renders = [];
  let composer;
  const Row = memo(function Row({ row }) {
    useProfile(row.sender);
    if (row.type === "message") renders.push(row.text);
  });
  function List() {
    useComposerActions(DIRECT);
    renders.push("list");
    return useMessages(DIRECT).items.map((row) => h(Row, { key: row.key, row }));
  }
  function Field() {
    composer = useComposer(DIRECT);
    renders.push("field");
  }
  function Header() {
    renders.push(`${useConversation(DIRECT).kind}, ${useConnection().state}`);
  }
  function Typing() {
    renders.push(`${useTyping(DIRECT).length} typing`);
  }
  const rendersOf = async (action) => {
    renders.length = 0;
    await action();
    await client.request("ping");
    await new Promise(setImmediate);
    return renders;
  };
  const tree = h(ClientProvider, { client }, h(Header), h(List), h(Typing), h(Field));
  assert.equal((await rendersOf(() => screen(t).render(tree))).length, 44);
  assert.deepEqual(await rendersOf(() => server.write(ME, ANA, "new")), ["list", "new"]);
  assert.deepEqual(await rendersOf(() => server.write(BRUNO, ME, "elsewhere")), []);
  assert.deepEqual(await rendersOf(() => composer.setText("a")), ["field"]);
  const typing = { conversation_id: DIRECT, user_id: ANA, typing: true, expires_in_ms: 10_000 };
  assert.deepEqual(await rendersOf(() => push(client, "dm:typing", typing)), ["1 typing"]);
  await push(client, "dm:typing", { ...typing, typing: false });
  const delta = {
    conversation_id: DIRECT,
    sender_id: ANA,
    temp_id: "s",
    offset: 0,
    text: "str",
    expires_in_ms: 60_000,
  };
  assert.deepEqual(await rendersOf(() => push(client, "stream:delta", delta)), ["list", "str"]);
});

test("of stacked screens only the top one marks as read, and the one below keeps its pages and unread line", async (t) => {
  const { server, open, connect } = await stage(t);
  for (let n = 0; n < 260; n++) server.write(ANA, ME, `text ${n}`);
  const other = server.write(BRUNO, ME, "hello").conversation_id;
  const client = await open();
  const below = hook(t, client, () => ({ ...useMessages(DIRECT), unread: useUnread(DIRECT) }));
  assert.equal(below.now.isLoading, true);
  await connect(client);
  await until("the first page", () => below.now.hasOlder);
  while (below.now.hasOlder) await below.now.loadOlder();
  const { items } = below.now;
  assert.deepEqual([items[1].type, below.now.unread], ["unread", 0]);

  const top = hook(t, client, () => useMessages(other));
  await client.request("ping");
  assert.equal(below.now.items, items);
  server.write(ANA, ME, "covered");
  await client.request("ping");
  assert.deepEqual([client.shown.id, below.now.unread], [other, 1]);
  top.unmount();
  await until("it is read", () => below.now.unread === 0);
  below.unmount();
  await client.request("ping");
  assert.deepEqual([client.shown, client.conversation(DIRECT).log.events.length], [null, 200]);
});

test("nothing is marked as read in the background, without the focus, or with markRead off", async (t) => {
  const { client, conversation } = await (await stage(t)).showing("one");
  const chat = hook(t, client, (options) => useMessages(DIRECT, options), { active: false });
  chat.give({ markRead: false });
  await client.background();
  chat.give({});
  assert.equal(conversation.unread, 1);
  client.foreground();
  await until("it is read", () => conversation.unread === 0);
});

test("an open thread marks a new reply as read", async (t) => {
  const { server, showing, answers } = await stage(t);
  answers["conversation:keep"] = ({ threads_read }) => ok({ kept: { version: 1, threads_read } });
  const { client, conversation } = await showing("root", "beside");
  const [root] = conversation.log.events;
  const thread = hook(t, client, () => useThread(DIRECT, root.id));
  server.commit(server.conversation(DIRECT), ANA, { content: "reply", thread: root.id, thread_seq: 1 });
  await until("it is marked", () => conversation.keptByServer.version === 1);
  assert.deepEqual(conversation.kept.threads_read, [{ thread_seq: 1, read_seq: 3 }]);
  assert.deepEqual(
    thread.now.items.flatMap((row) => row.text ?? []),
    ["root", "reply"],
  );
});

test("reading a thread clears the badge, up to the first message that was not seen", async (t) => {
  const { server, showing, answers } = await stage(t);
  answers["conversation:keep"] = () => ok();
  const { client, conversation } = await showing("root");
  const [root] = conversation.log.events;
  const it = hook(t, client, () => ({ ...useThread(DIRECT, root.id), unread: useUnread() }));
  const reply = () =>
    server.commit(server.conversation(DIRECT), ANA, { content: "reply", thread: root.id, thread_seq: 1 });
  reply();
  await until("it is read", () => conversation.readSeq === 2);
  assert.equal(it.now.unread, 0);
  server.write(ANA, ME, "beside");
  reply();
  await until("it is shown", () => it.now.items.at(-1).seq === 4);
  await client.request("ping");
  assert.equal(conversation.readSeq, 2);
});

test("an embedded provider keeps its children, with idle values for a guest and nothing of the last user", async (t) => {
  const { server, open, connect, answers } = await stage(t);
  answers["conversation:keep"] = () => null;
  answers["search:people"] = () => ok({ users: [{ user_id: BRUNO }] });
  server.write(ANA, ME, "mine");
  const { render } = screen(t);
  let now;
  function Probe() {
    now = {
      mount: useState(() => ({}))[0],
      composer: useComposer(DIRECT),
      connection: useConnection(),
      values: [
        ...[useConversations().items.length, useMessages(DIRECT, { markRead: false }).items.length, useUnread()],
        ...[useLookUp(DIRECT), usePeopleSearch("b", { delayMs: 0 }).people.length, useClient().isPlaceholder],
      ].join(),
    };
  }
  const give = (client) => render(h(StrictMode, null, h(ClientProvider, { client, embedded: true }, h(Probe))));
  give(null);
  const { mount, values: idle } = now;
  assert.equal(idle, "0,0,0,loading,0,true");

  const client = await connect(await open());
  give(client);
  await until("the user's values", () => now.values === "1,3,1,known,1,false" && now.connection.state === "online");
  const hints = t.mock.method(client, "network");
  now.connection.reconnect();
  now.composer.setText("private");
  give(null);
  assert.deepEqual([now.values, now.composer.text, now.connection.state], [idle, "", "offline"]);
  assert.deepEqual([client.conversation(DIRECT).kept.draft, hints.mock.callCount()], ["private", 1]);
  assert.equal(now.mount, mount);
});

test("StrictMode opens one connection, and the next user sees nothing of the last", async (t) => {
  const { server } = await stage(t);
  server.write(ANA, ME, "mine");
  server.write(ANA, BRUNO, "his");
  const { element, render } = screen(t);
  function Inbox() {
    const [first] = useState(useClient().userId);
    return `${first}: ${useConversations().items.map((row) => row.preview?.text)}`;
  }
  function App({ user }) {
    const { client } = useOpenClient(user && optionsOf(server, user));
    return h(ClientProvider, { client, fallback: "opening" }, h(Inbox));
  }
  for (const [user, text] of [
    [ME, "mine"],
    [BRUNO, "his"],
    [ME, "mine"],
  ]) {
    render(h(StrictMode, null, h(App, { user })));
    assert.equal(element.textContent, "opening");
    await until("the list", () => element.textContent === `${user}: ${text}`);
  }
  render(h(StrictMode, null, h(App, { user: null })));
  await until("all have left", () => server.sessions.size === 0);
  assert.equal(server.handshakes.length, 3);

  for (const user of [ME, BRUNO]) render(strictly(await server.client(t, user), h(Inbox)));
  assert.equal(element.textContent, `${BRUNO}: `);
});

test("without a user the push registration goes, and the data stays until a sign-out", async (t) => {
  const { server, open } = await stage(t);
  const [entries, calls] = [new Map(), []];
  const fetch = async (url, { method }) => {
    calls.push(`${method} ${new URL(url).pathname}`);
    return new Response('{"device_id":"browser"}');
  };
  const options = { ...optionsOf(server, ME), storage: memoryStorage(entries), push: push(), fetch };
  const opened = hook(t, await open(), useOpenClient, options);
  await until("it is open", () => opened.now.client?.state === "online");
  const { client } = opened.now;
  await client.push.register({ token: "a push token" });
  await client.push.settled();
  await client.stop();
  await client.send(client.direct(ANA), "unsent");

  opened.give(null);
  await until("the removal", () => calls.includes("DELETE /v1/devices/browser"));
  assert.match([...entries.values()].join(), /unsent/);
  await opened.now.signOut();
  assert.deepEqual([calls.at(-1), entries.size], ["POST /v1/session/sign_out", 0]);
});

test("a storage that cannot be read is an error, until retry", async (t) => {
  const { server, open } = await stage(t);
  const storage = { ...memoryStorage(), keys: () => Promise.reject(new Error("locked")) };
  const opened = hook(t, await open(), () => useOpenClient({ ...optionsOf(server, ME), storage }));
  await until("the error", () => opened.now.error?.name === "StorageError");
  storage.keys = async () => [];
  opened.now.retry();
  await until("it is open", () => opened.now.client?.state === "online");
});

test("server-side rendering shows the messages, without opening the conversation or marking it as read", async (t) => {
  const { client, conversation } = await (await stage(t)).showing("one");
  client.show(null);
  function Chat() {
    return [useMessages(DIRECT).items.at(-1).text, useUnread(), useComposer(DIRECT).canSend].join();
  }
  assert.equal(renderToString(strictly(client, h(Chat))), "one,1,false");
  assert.deepEqual([client.shown, conversation.unread, conversation.viewers], [null, 1, 0]);
  assert.throws(() => renderToString(h(Chat)), /need a <ClientProvider>/);
});

test("the example of docs/build/react.md renders on a server, and shows a received message", async (t) => {
  const page = readFileSync(new URL("../../../../docs/build/react.md", import.meta.url), "utf8");
  const outfile = fileURLToPath(new URL("../../node_modules/.cache/react-example.mjs", import.meta.url));
  buildSync({ stdin: { contents: /```jsx\n(.*?)```/s.exec(page)[1], loader: "jsx" }, jsx: "automatic", outfile });
  const { App } = await import(outfile);
  const { server } = await stage(t);
  const app = h(App, { url: server.url, userId: ME, token: () => ME });
  assert.equal(renderToString(app), "<p>Loading…</p>");

  server.write(ANA, ME, "hola");
  const { element, render } = screen(t);
  render(app);
  await until("the list", () => element.querySelector("button"));
  element.querySelector("button").click();
  await until("the chat", () => element.querySelector("form p")?.textContent === "hola");
});
