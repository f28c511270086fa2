// The client over real WebSockets, against a server that does what healthy ones rarely do.

import assert from "node:assert/strict";
import { test } from "node:test";
import WebSocket from "ws";

import { directConversationId, memoryStorage } from "../src/index.js";
import { ANA, BRUNO, ME } from "./support/events.mjs";
import { Server, isOnline, textsOf, until } from "./support/server.mjs";

const ID = directConversationId(ANA, BRUNO);

async function serverOf(t) {
  const server = await new Server().listen();
  t.after(() => server.stop());
  return server;
}

async function started(t, server, user, options) {
  const client = await server.client(t, user, options);
  client.start();
  await isOnline(client);
  return client;
}

/** Why a client stopped, once it has. */
const stopped = (client) => new Promise((resolve) => client.on("stopped", resolve));

test("two clients talk", async (t) => {
  const server = await serverOf(t);
  const [ana, bruno] = [await started(t, server, ANA), await started(t, server, BRUNO)];
  const arrived = [];
  bruno.on("message", (event, conversation) => arrived.push([event.content, conversation.id]));
  await ana.send(ana.direct(BRUNO), "hola");
  await until("it arrives", () => arrived.length === 1);
  assert.deepEqual(arrived, [["hola", ID]]);
  await bruno.send(bruno.conversation(ID), "buenas");
  await until("both have both", () => [ana, bruno].every((it) => textsOf(it, ID).join() === "hola,buenas"));
  assert.deepEqual(ana.outgoing(ana.conversation(ID)), []);
});

test("history under which a connection ends is asked for in smaller pages", async (t) => {
  const server = await serverOf(t);
  const peers = [BRUNO, ME];
  for (const peer of peers) server.write(peer, ANA, "hola");
  let cuts = 2;
  server.intercept = (type, _, { socket }) => {
    if (type !== "history" || cuts === 0) return undefined;
    // Of several that are lost together, one counts.
    if (socket.readyState === socket.OPEN) cuts--;
    socket.terminate();
    return null;
  };
  const ana = await server.client(t, ANA);
  ana.start();
  await until("both are there", () => peers.every((it) => textsOf(ana, directConversationId(ANA, it)).length === 1));
  const limits = new Set(server.heardOf("history").map(({ data }) => data.limit));
  assert.deepEqual([...limits].slice(0, 3), [10, 5, 2]);
});

test("a refused token is asked for again, with why, at the hello and in the middle of a session", async (t) => {
  const server = await serverOf(t);
  let expired = true;
  server.intercept = (type, _, session) => {
    if (type !== "hello" || !expired) return undefined;
    expired = false;
    setTimeout(() => session.socket.close(4401), 5);
    return { error: { code: "token_expired", retryable: false } };
  };
  const asked = [];
  const token = async (refused) => {
    asked.push(refused);
    return ANA;
  };
  const ana = await started(t, server, ANA, { token });
  assert.deepEqual(asked, [null, "token_expired"]);
  server.close(ANA, 4401, "token_expired");
  await until("it asked", () => asked.length === 3);
  await isOnline(ana);
  assert.deepEqual(asked, [null, "token_expired", "token_expired"]);
});

test("a token is renewed on its connection, also after a cached one, and the next hello has it", async (t) => {
  const server = await serverOf(t);
  server.welcome = { token_expires_in_ms: 4000 };
  const reply = ["renewed", { token_expires_in_ms: 2 ** 40 }];
  server.intercept = (type) => (type === "session:renew" ? { reply } : undefined);
  const asked = [];
  const token = (refused) => (asked.push(refused) < 3 ? ANA : "new");
  const ana = await started(t, server, ANA, { token });
  const tokensOf = (type) => server.heard.filter((it) => it.type === type).map((it) => it.data.token);
  await until("it renewed", () => tokensOf("session:renew").length > 0);
  assert.deepEqual([tokensOf("session:renew"), tokensOf("hello"), ana.state], [["new"], [ANA], "online"]);
  server.close(ANA, 1001);
  await until("it came back", () => tokensOf("hello").length === 2);
  assert.deepEqual(tokensOf("hello"), [ANA, "new"]);
  assert.deepEqual(asked, [null, "token_expired", "token_expired"]);
});

test("a token that cannot be had now is asked for again later, and nobody signed in means stop", async (t) => {
  const server = await serverOf(t);
  const answers = [new Error("no network"), ANA, null];
  const token = async () => {
    const answer = answers.shift();
    if (answer instanceof Error) throw answer;
    return answer;
  };
  const ana = await started(t, server, ANA, { token });
  const code = stopped(ana);
  server.close(ANA, 4401, "token_expired");
  assert.equal(await code, "signed_out");
  assert.equal(ana.retryInMs, null);
});

test("fresh tokens that are refused again and again end it", async (t) => {
  const server = await serverOf(t);
  server.intercept = (type) => (type === "hello" ? { error: { code: "unauthorized", retryable: false } } : undefined);
  const ana = await server.client(t, ANA);
  const code = stopped(ana);
  ana.start();
  assert.equal(await code, "unauthorized");
  assert.ok(server.handshakes.length > 1 && server.handshakes.length < 6);
});

for (const [close, error, code] of [
  [4401, "forbidden", "forbidden"],
  [4426, "client_outdated", "client_outdated"],
]) {
  test(`after ${close} with ${error} a client stays away until it is started again`, async (t) => {
    const server = await serverOf(t);
    const ana = await started(t, server, ANA);
    const told = stopped(ana);
    server.close(ANA, close, error);
    assert.equal(await told, code);
    ana.online();
    await new Promise((resolve) => setTimeout(resolve, 600));
    assert.equal(server.handshakes.length, 1);
    ana.start();
    await isOnline(ana);
  });
}

test("another user's token is refused before anything is sent with it", async (t) => {
  const server = await serverOf(t);
  const ana = await server.client(t, ANA, { token: () => BRUNO });
  await ana.send(ana.direct(BRUNO), "secret");
  const code = stopped(ana);
  ana.start();
  assert.equal(await code, "wrong_user");
  assert.deepEqual(server.heardOf("dm:send"), []);
});

for (const level of [18, undefined]) {
  test(`a server at level ${level} is reported once and gets nothing, and the outbox is sent after its upgrade`, async (t) => {
    const server = await serverOf(t);
    const warn = t.mock.method(console, "warn", () => {});
    server.welcome = { level };
    const ana = await server.client(t, ANA);
    const item = await ana.send(ana.direct(BRUNO), "waits");
    const seen = [];
    ana.on("connection", (state) => seen.push([state, ana.connectionError?.code]));
    ana.start();
    await until("a second refusal", () => seen.length >= 4);
    assert.deepEqual(seen.slice(0, 2), [
      ["connecting", undefined],
      ["offline", "server_outdated"],
    ]);
    assert.match(ana.connectionError.message, /server is too old.*0\.6\.0 or later/);
    assert.equal(warn.mock.callCount(), 1);
    assert.deepEqual(new Set(server.heard.map((it) => it.type)), new Set(["hello"]));
    assert.deepEqual([item.state, ana.stoppedBy], ["pending", null]);

    server.welcome = { level: 19 };
    await until("the message", () => textsOf(ana, ID).includes("waits"));
    assert.equal(ana.connectionError, null);
  });
}

test("after goaway a client stays for a while, then moves, and what was under way is said again", async (t) => {
  const server = await serverOf(t);
  const ana = await started(t, server, ANA);
  // The router takes the command and goes before it answers.
  server.intercept = (type) => (type === "dm:send" ? null : undefined);
  await ana.send(ana.direct(BRUNO), "hola");
  await until("it was heard", () => server.heardOf("dm:send").length === 1);
  const [first] = server.sessionsOf(ANA);
  server.push(ANA, "goaway", { retry_after_ms: 400 });
  server.intercept = () => undefined;
  await until("it moved", () => server.handshakes.length === 2 && !server.sessions.has(first));
  await until("it was said again", () => textsOf(ana, ID).join() === "hola");
  const [said, again] = server.heardOf("dm:send");
  assert.deepEqual(said.data, again.data);
});

test("a router that refuses with Retry-After is left alone for so long", async (t) => {
  const server = await serverOf(t);
  server.refusal = { status: 503, headers: { "Retry-After": "1" } };
  const ana = await server.client(t, ANA);
  ana.start();
  await until("it was refused", () => server.handshakes.length === 1);
  server.refusal = null;
  await isOnline(ana);
  const [first, second] = server.handshakes;
  assert.ok(second - first >= 990, `${second - first} ms`);
});

test("a server that says nothing any more is noticed", async (t) => {
  const server = await serverOf(t);
  server.pingIntervalMs = 200;
  const ana = await started(t, server, ANA);
  server.intercept = () => null;
  await until("it is noticed", () => ana.state !== "online", 5_000);
  server.intercept = () => undefined;
  await isOnline(ana);
});

test("overloaded says when to try again: the same is said again then, and nothing overtakes it", async (t) => {
  const server = await serverOf(t);
  const ana = await started(t, server, ANA);
  const atMs = [];
  server.intercept = (type) => {
    if (type !== "dm:send") return undefined;
    atMs.push(performance.now());
    return atMs.length === 1 ? { error: { code: "overloaded", retry_after_ms: 300 } } : undefined;
  };
  await ana.send(ana.direct(BRUNO), "one");
  await ana.send(ana.direct(BRUNO), "two");
  await until("both are there", () => textsOf(ana, ID).join() === "one,two");
  assert.ok(atMs[1] - atMs[0] >= 290, `${atMs[1] - atMs[0]} ms`);
  const [first, again] = server.heardOf("dm:send");
  assert.deepEqual(first.data, again.data);
});

test("what no frame can hold fails by itself, and the session goes on", async (t) => {
  const server = await serverOf(t);
  const ana = await started(t, server, ANA);
  const failed = new Promise((resolve) => ana.on("failed", resolve));
  await ana.send(ana.direct(BRUNO), "\u0001".repeat(16_000));
  assert.equal((await failed).reason.code, "too_large");
  await ana.send(ana.direct(BRUNO), "small");
  await until("it is there", () => textsOf(ana, ID).join() === "small");
  assert.equal(server.handshakes.length, 1);
});

test("what is refused for good fails with its reason, and can be tried again or discarded", async (t) => {
  const server = await serverOf(t);
  const ana = await started(t, server, ANA);
  const peer = ana.direct(BRUNO);
  server.intercept = (type) => (type === "dm:send" ? { error: { code: "blocked", retryable: false } } : undefined);
  const failed = [];
  ana.on("failed", (item) => failed.push(item));
  await ana.send(peer, "one");
  await ana.send(peer, "two");
  await until("both failed", () => failed.length === 2);
  assert.equal(failed[0].reason.code, "blocked");
  server.intercept = () => undefined;
  ana.discard(failed[0]);
  await ana.retry(failed[1]);
  await until("it is there", () => textsOf(ana, ID).join() === "two");
  assert.deepEqual(ana.outgoing(peer), []);
});

test("moderation's words are kept with a held message, and come with the stop of a banned user", async (t) => {
  const server = await serverOf(t);
  const ana = await started(t, server, ANA);
  const peer = ana.direct(BRUNO);
  const refusal = (moderation) => ({ error: { code: "forbidden", retryable: false, moderation } });
  server.intercept = (type) => (type === "dm:send" ? refusal({ kind: "held" }) : undefined);
  await ana.send(peer, "one");
  await until("it is held", () => ana.outgoing(peer)[0].reason?.moderation.kind === "held");
  const [ban, stops] = [{ kind: "banned", reason: "Threats.", until_ms: 7 }, []];
  ana.on("stopped", (...said) => stops.push(said));
  server.intercept = (type) => (type === "hello" ? refusal(ban) : undefined);
  server.sessionsOf(ANA)[0].socket.close(1001);
  await until("it stopped", () => stops.length === 1);
  assert.deepEqual(stops, [["forbidden", ban]]);
});

test("types, fields and nonsense that a client does not know change nothing", async (t) => {
  const server = await serverOf(t);
  const ana = await started(t, server, ANA);
  const [{ socket }] = server.sessionsOf(ANA);
  for (const frame of ['{"type":"dm:seen"}', '{"type":"dm:new"}', "[]", "null", "7", '{"id":99,"type":"ok"}']) socket.send(frame);
  socket.send('[{"type":"later","data":{"x":1}},{"type":"resync","data":{"reason":"new"}}]');
  server.write(BRUNO, ANA, "hola");
  await until("it arrives", () => textsOf(ana, ID).join() === "hola");
  assert.equal(server.handshakes.length, 1);
});

test("after resync everything is asked for that may be missing, after a wait where many were told at once", async (t) => {
  const server = await serverOf(t);
  server.write(BRUNO, ANA, "hola");
  const ana = await started(t, server, ANA);
  await until("presence is watched", () => server.heardOf("presence:subscribe").length === 1);
  const random = t.mock.method(Math, "random", () => 0.2);
  server.heard.length = 0;
  const askedMs = performance.now();
  server.push(ANA, "resync", { reason: "owner_changed" });
  await until("it syncs", () => server.heardOf("sync").length === 1);
  assert.ok(performance.now() - askedMs >= 390);
  random.mock.restore();
  await until("the rest", () =>
    ["block:list", "profile:get", "presence:subscribe"].every((type) => server.heardOf(type).length > 0),
  );
  assert.equal(ana.state, "online");
});

test("a push of presence is newer than the reply before it in the same frame", async (t) => {
  const server = await serverOf(t);
  server.write(BRUNO, ANA, "hola");
  server.intercept = (type, _, session) => {
    if (type !== "presence:subscribe") return undefined;
    const { say } = session;
    session.say = (reply) => {
      session.say = say;
      say([reply, { type: "presence", data: { user_id: BRUNO, online: true } }]);
    };
    return { reply: ["presence:list", { users: [{ user_id: BRUNO, online: false }] }] };
  };
  const ana = await started(t, server, ANA);
  await until("presence is known", () => ana.presence.of(BRUNO) !== null);
  assert.equal(ana.presence.of(BRUNO).online, true);
});

test("a first message stays in view when the answer comes in the same frame as its ack", async (t) => {
  const server = await serverOf(t);
  const ana = await started(t, server, ANA);
  const [session] = server.sessionsOf(ANA);
  const { say } = session;
  session.say = (envelope) => {
    if (envelope.type !== "dm:ack") return say(envelope);
    session.say = (answer) => {
      session.say = say;
      say([envelope, answer]);
    };
    server.write(BRUNO, ANA, "buenas");
  };
  await ana.send(ana.direct(BRUNO), "hola");
  await until("both are there", () => textsOf(ana, ID).join() === "hola,buenas");
  assert.deepEqual(ana.outgoing(ana.conversation(ID)), []);
});

test("pushes that overtake each other, or never come, leave no hole", async (t) => {
  const server = await serverOf(t);
  server.write(BRUNO, ANA, "1");
  const ana = await started(t, server, ANA);
  await until("the first is there", () => textsOf(ana, ID).length === 1);
  const [session] = server.sessionsOf(ANA);
  const say = session.say;
  const held = [];
  session.say = (envelope) => (envelope.type === "dm:new" ? held.push(envelope) : say(envelope));
  for (const text of ["2", "3", "4", "5"]) server.write(BRUNO, ANA, text);
  const [two, , four, five] = held;
  for (const envelope of [four, two, five, five]) say(envelope);
  await until("all are there", () => textsOf(ana, ID).join() === "1,2,3,4,5");
  assert.equal(server.heardOf("history").at(-1).data.after_seq, 2);
});

test("who was away and is back begins a new window, whether the event or the row tells it", async (t) => {
  const server = await serverOf(t);
  const group = server.conversation("01DX5ZZKBKACTAV9WEVGEMMVRZ", [ANA, BRUNO, ME]);
  server.commit(group, BRUNO, { content: "1" });
  const ana = await started(t, server, ANA);
  await until("the first is there", () => textsOf(ana, group.id).length === 1);
  const back = (seq) => {
    group.members = group.members.filter((member) => member !== ANA);
    while (group.events.length < seq - 1) server.commit(group, BRUNO, { content: "unheard" });
    group.members.push(ANA);
    group.joined.set(ANA, seq);
  };
  // The event itself.
  back(5);
  server.commit(group, BRUNO, { kind: "joined", members: [{ user_id: ANA, role: "member" }] });
  server.commit(group, BRUNO, { content: "6" });
  const seqs = () => ana.conversation(group.id).log.events.map((event) => event.seq).join();
  await until("it begins at 5", () => seqs() === "5,6");
  // It is away meanwhile: the row tells.
  await ana.background();
  back(9);
  server.commit(group, BRUNO, { kind: "joined", members: [{ user_id: ANA, role: "member" }] });
  ana.online();
  await until("it begins at 9", () => seqs() === "9");
  // A page that begins above what was asked for says the same.
  ana.conversation(group.id).joinedSeq = 1;
  back(13);
  group.joined.set(ANA, 13);
  const last = server.commit(group, BRUNO, { content: "13" });
  assert.equal(last.seq, 13);
  await until("it begins at 13", () => seqs() === "13");
  assert.equal(ana.conversation(group.id).hasOlder, false);
});

test("a conversation whose newest messages are not here yet is listed by when they came", async (t) => {
  const server = await serverOf(t);
  server.write(BRUNO, ANA, "first");
  const later = server.write(ME, ANA, "second").conversation_id;
  const ana = await started(t, server, ANA);
  await until("both are there", () => ana.list().filter(({ log }) => log.last).length === 2);
  await ana.background();
  server.write(BRUNO, ANA, "third");
  server.intercept = (type) => (type === "history" ? null : undefined);
  ana.online();
  await until("the row is there", () => ana.conversation(ID).log.hasGap);
  assert.deepEqual(ana.list().map(({ id }) => id), [ID, later]);
});

test("in the background there is no connection, and coming back is at once", async (t) => {
  const server = await serverOf(t);
  const ana = await started(t, server, ANA);
  await ana.background();
  await until("it left", () => server.sessions.size === 0);
  server.write(BRUNO, ANA, "while away");
  ana.online();
  await isOnline(ana);
  await until("it is there", () => textsOf(ana, ID).join() === "while away");
});

test("encrypted messages pass through as they are", async (t) => {
  const server = await serverOf(t);
  const [ana, bruno] = [await started(t, server, ANA), await started(t, server, BRUNO)];
  const sealed = { ciphertext: "c", nonce: "n", tag: "t", key_version: "1", algorithm: "a" };
  const tempId = ana.newTempId();
  const item = await ana.send(ana.direct(BRUNO), sealed, { tempId });
  assert.equal(item.data.temp_id, tempId);
  await until("it arrives", () => bruno.conversation(ID)?.log.last?.ciphertext === "c");
  const { ciphertext, nonce, tag, key_version, algorithm, content } = bruno.conversation(ID).log.last;
  assert.deepEqual({ ciphertext, nonce, tag, key_version, algorithm }, sealed);
  assert.equal(content, undefined);
  assert.ok(bruno.timeline(bruno.conversation(ID)).at(-1).isEncrypted);
});

test("a report has a key of its own, and names its user as text", async (t) => {
  const server = await serverOf(t);
  const ana = await started(t, server, ANA);
  assert.equal(await ana.report({ user_id: 42 }, "spam", { comment: "again", temp_id: "k" }), "R-k");
  assert.notEqual(await ana.report({ conversation_id: ID }, "hate"), await ana.report({ conversation_id: ID }, "hate"));
  assert.deepEqual(server.heardOf("report:create")[0].data, { user_id: "42", reason: "spam", comment: "again", temp_id: "k" });
});

test("a client stops when it signs itself out, and only then", async (t) => {
  const server = await serverOf(t);
  const ana = await started(t, server, ANA);
  const [other] = await ana.sessions();
  await ana.signOut(other);
  await ana.signOut("others");
  assert.equal(ana.state, "online");
  await ana.signOut();
  assert.deepEqual([ana.state, ana.retryInMs], ["offline", null]);
  const heard = server.heardOf("session:sign_out").map((command) => command.data);
  assert.deepEqual(heard, [{ sign_in_id: "S1" }, { scope: "others" }, { scope: "this" }]);
});

test("nothing is written to a socket that is closing", async (t) => {
  const send = t.mock.method(WebSocket.prototype, "send");
  const ana = await started(t, await serverOf(t), ANA);
  send.mock.calls[0].this.close();
  send.mock.resetCalls();
  ana.probe();
  assert.equal(send.mock.callCount(), 0);
});

test("a client keeps its installation until that is signed out, and names it to the REST API too", async (t) => {
  const server = await serverOf(t);
  const named = [];
  const headers = [];
  let ended;
  server.refusesInstallation = (id) => {
    named.push(id);
    return id === ended && { code: "unauthorized", installation_ended: true };
  };
  const fetch = async (_, init) => {
    headers.push(init.headers["tertulia-installation"]);
    return new Response("{}");
  };
  const options = { storage: memoryStorage(), fetch };
  const first = await started(t, server, ANA, options);
  await first.rest("GET", "/v1/devices");
  first.stop();
  [ended] = named;
  assert.deepEqual(headers, [ended]);

  const second = await server.client(t, ANA, options);
  second.start();
  assert.equal(await stopped(second), "unauthorized");
  assert.deepEqual(named, [ended, ended]);
  second.start();
  await isOnline(second);
});

test("a client connects to a server that knows no installations", async (t) => {
  const server = await serverOf(t);
  server.refusesInstallation = (id) => id && { code: "bad_request" };
  await started(t, server, ANA);
});
