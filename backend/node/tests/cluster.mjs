// The package against a real cluster. tests/cluster/tests/clients/backend.rs runs this file.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { APP, Tertulia, TokenSigner, WebhookVerifier, directConversationId } from "../src/index.js";
import { all, eventually, forward } from "./requests.mjs";
import { serve } from "./server.mjs";

const { TERTULIA_URL: url, TERTULIA_API_KEY: apiKey, ...env } = process.env;
const ODD_IDS = [
  ".",
  "..",
  "remove",
  "a/b",
  "../x",
  "100%",
  "%2F",
  "a b+c&d=e?f#g",
  "José Ñ/1,2",
  "a\\b",
  "é".repeat(64),
];

const chat = new Tertulia({ url, apiKey });
const tokens = new TokenSigner({ privateKey: env.TERTULIA_PRIVATE_KEY, issuer: env.TERTULIA_ISSUER });

const profile = (token) => fetch(`${url}/v1/profile`, { headers: { authorization: `Bearer ${token}` } });

test("the cluster's webhooks are verified", async (t) => {
  const verifier = new WebhookVerifier(env.TERTULIA_WEBHOOK_SECRET);
  let receive;
  const received = new Promise((resolve) => (receive = resolve));
  const respond = ({ body, headers }) => {
    const webhook = verifier.verify(body, headers);
    if (webhook.type === "message.created") receive(webhook);
    return { status: 204 };
  };
  await serve(t, respond, Number(env.WEBHOOK_PORT));
  const sent = await chat.send({ to: "ana@example.org", content: "¡hola!", as_user: 7 });
  const { data, timestampMs } = await received;
  assert.deepEqual([data, timestampMs], [sent, sent.created_at_ms]);
});

test("the package has every app route of the OpenAPI document", async (t) => {
  const succeeded = [];
  const proxy = await serve(t, async (request) => {
    const response = await forward(request);
    if (response.status < 300) succeeded.push(`${request.method} ${request.path.split("?")[0]}`);
    return response;
  });
  const recorded = new Tertulia({ url: proxy, apiKey });
  await exportAndErase(recorded);
  await merge(recorded);
  await recorded.updateTeam("acme", { admits_new_users: true });
  await manageUsers(recorded);
  await signOut(recorded);
  await readTheAuditLog(recorded);
  const sent = await recorded.send({ to: "reader", content: "for the feed" });
  const records = await all(recorded.feed({ types: ["message.created"], follow: false }));
  assert.deepEqual(records.find((it) => it.data.id === sent.id).data, sent);
  await handleAReport(recorded);
  await stream(recorded);
  await answer(recorded);
  await sanction(recorded);
  await actForAPair(recorded);
  await runARoom(recorded);
  await writeAndRead(recorded, await manageAGroup(recorded));

  const { paths } = await (await fetch(`${url}/v1/openapi.json`)).json();
  const ofApp = Object.keys(paths).filter((path) => path.startsWith("/v1/app/"));
  const routes = ofApp.flatMap((path) => Object.keys(paths[path]).map((method) => `${method.toUpperCase()} ${path}`));
  const isUsed = (route) => succeeded.some((it) => RegExp(`^${route.replace(/\{\w+\}/g, "[^/]+")}$`).test(it));
  assert.ok(routes.length > 15);
  assert.deepEqual(
    routes.filter((route) => !isUsed(route)),
    [],
  );
});

async function runARoom(chat) {
  const settings = { audience: "granted", history: "all", app_owned: true };
  const { conversation_id: room } = await chat.createGroup("Task 7", [], { settings });
  const read = (token) => fetch(`${url}/v1/conversations/${room}`, { headers: { authorization: `Bearer ${token}` } });
  await chat.grant(room, "viewer", { expires_at_ms: Date.now() + 600_000 });
  assert.equal((await read(await tokens.sign("viewer"))).status, 200);
  await chat.grant(room, 7, { expires_at_ms: Date.now() + 600_000 });
  assert.deepEqual(await chat.addFollowers(room, ["viewer", 7, "outsider"]), ["outsider"]);
  assert.deepEqual((await all(chat.followers(room, { page_size: 1 }))).sort(), ["7", "viewer"]);
  await chat.removeFollower(room, 7);
  assert.deepEqual(await all(chat.followers(room)), ["viewer"]);
  await chat.revokeGrant(room, "viewer");
  assert.equal((await read(await tokens.sign("viewer"))).status, 404);
  assert.match(await (await read(await tokens.signVisitor(room))).text(), /a visitor's token/);

  const [displaced, expires_at_ms] = [[], Date.now() + 600_000];
  await chat.updateConversation(room, { settings: { room_set: "curso-ñ/0" } });
  for (let set = 0; set < 100; set++)
    await chat.grantSet(`curso-ñ/${set}`, 7, { expires_at_ms, onDisplaced: (id) => displaced.push(id) });
  assert.deepEqual([displaced, (await read(await tokens.sign(7))).status], [[room], 200]);
  await chat.revokeSetGrant("curso-ñ/0", 7);
  assert.equal((await read(await tokens.sign(7))).status, 404);
  await chat.clearForFormerMember(room, 7);
}

async function actForAPair(chat) {
  const { conversation_id: order } = await chat.openDirect("buyer", "seller", {
    key: "17",
    settings: { type: "order" },
  });
  const asked = await chat.send({ content: "Wen?", conversation_id: order, as_user: "buyer" });
  await chat.editMessage(order, asked.id, { content: "When?" });
  await chat.setAppData(order, asked.id, { state: "open" });
  const { content, app_data } = await chat.getMessage(order, asked.id);
  assert.deepEqual([content, app_data], ["When?", { state: "open" }]);
  await chat.react(order, asked.id, "👍", { as_user: "seller" });
  await chat.typing(order);
  const note = await chat.send({ content: "Shipped", conversation_id: order, thread: asked.id, silent: true });
  assert.equal((await all(chat.thread(order, asked.id))).map((it) => it.content).join(), "When?,Shipped");
  assert.deepEqual(await all(chat.reactions(order, asked.id)), [{ user_id: "seller", emojis: ["👍"] }]);
  assert.deepEqual(await chat.online(order), []);

  const list = () => all(chat.conversations("seller", { previews: true }));
  const row = await eventually(async () => (await list()).find((it) => it.last_seq === note.seq));
  assert.deepEqual([row.unread, row.preview.type, await chat.badge("seller")], [1, "order", 1]);
  await chat.keep(order, "seller", { muted_until_ms: 4_102_444_800_000 });
  assert.equal(await chat.badge("seller"), 0);
  await chat.markDelivered(order, "seller", note.seq);
  await chat.markRead(order, "seller", asked.seq);
  const seller = (await all(chat.members(order))).find((it) => it.user_id === "seller");
  assert.deepEqual([seller.delivered_seq, seller.read_seq], [note.seq, asked.seq]);

  await chat.block("seller", "buyer");
  await eventually(async () => (await all(chat.blocks("seller"))).join() === "buyer");
  await chat.unblock("seller", "buyer");
  await eventually(async () => !(await all(chat.blocks("seller"))).length);
  await chat.deleteConversation(order);
  await assert.rejects(chat.getConversation(order), { code: "not_found" });
}

async function stream(chat) {
  const { conversation_id: id, message_no } = await chat.send({ to: "bot", content: "Well?", as_user: "asker" });
  await chat.signal(id, "thinking", { step: 1 }, { user_ids: ["asker"] });
  async function* chunks() {
    yield "Sí 😀";
    await eventually(async () => (await chat.streams(id))[0]?.text === "Sí 😀");
    yield "!";
  }
  const options = { as_user: "bot", if_last_message_no: message_no };
  assert.equal((await chat.stream(id, chunks(), options)).content, "Sí 😀!");
  await assert.rejects(chat.stream(id, ["Late"], options), { code: "conflict" });
  assert.equal(await chat.stream(id, []), undefined);
  assert.deepEqual(await chat.streams(id), []);
}

async function answer(chat) {
  const question = await chat.send({ to: "agent", content: "A refund?", as_user: "asker" });
  const [id, options] = [question.conversation_id, { as_user: "agent", approvers: ["staff"] }];
  const chunks = [
    { type: "tool-input-available", toolCallId: "c", toolName: "refund", input: {} },
    { type: "tool-approval-request", toolCallId: "c", approvalId: "a" },
  ];
  const waiting = await chat.answer(question, () => chunks, options);
  await chat.decide(id, waiting.id, { approval_id: "a", approved: true, as_user: "staff" });
  const stop = () => chat.stopAnswer(id, question.id).then(() => new Promise(() => {}));
  const { status, after } = (await chat.answer(question, stop, options)).answer;
  assert.deepEqual([status, after], ["stopped", 0]);
}

async function manageUsers(chat) {
  await chat.updateUser(1, { name: "Bea", custom: { dog: "Rex" } });
  assert.equal((await chat.updateUser("1", { disabled: true })).disabled, true);
  assert.equal((await chat.updateUser(1n, { disabled: false })).disabled, false);
  const { name, custom } = await chat.getUser(1);
  assert.deepEqual([name, custom], ["Bea", { dog: "Rex" }]);
  assert.equal((await chat.send({ to: 1, content: "hello", as_user: 0 })).sender_id, "0");
  const { sender_id, conversation_id } = await chat.send({ to: 0, content: "hello" });
  assert.deepEqual([sender_id, conversation_id], [APP, directConversationId(0, APP)]);
}

async function exportAndErase(chat) {
  await chat.updateUser("mover", { name: "Mover" });
  await chat.exportUser("mover");
  const part = await eventually(async () => (await chat.getExport("mover")).parts?.[0]);
  assert.match(await (await fetch(part.url)).text(), /"name":"Mover"/);
  const { pseudonym } = await chat.eraseUser("mover");
  await eventually(async () => (await chat.getErasure("mover")).removed.profile);
  assert.equal((await chat.getUser(pseudonym)).name, undefined);
}

async function merge(chat) {
  for (const user of ["guest", "member"]) await chat.updateUser(user, { name: user });
  assert.equal((await chat.mergeUser("guest", { into: "member" })).into, "member");
  await eventually(async () => (await chat.getUser("guest")).merged_into);
  assert.equal((await chat.getMerge("guest")).committed, true);
}

async function handleAReport(chat) {
  const file = await chat.upload(Buffer.from("buy"), {
    filename: "a.txt",
    content_type: "text/plain",
    as_user: "spammer",
  });
  const sent = await chat.send({ to: "reporter", content: "buy now", attachments: [file], as_user: "spammer" });
  await fetch(`${url}/v1/report/create`, {
    method: "POST",
    headers: { authorization: `Bearer ${await tokens.sign("reporter")}`, "content-type": "application/json" },
    body: JSON.stringify({ temp_id: "r", reason: "spam", conversation_id: sent.conversation_id, message_id: sent.id }),
  });
  const [{ report_id }] = await all(chat.reports({ user: "spammer" }));
  assert.equal(await (await fetch((await chat.reportAttachmentLink(report_id)).url)).text(), "buy");
  await chat.removeMessages("spammer", { conversation_id: sent.conversation_id });
  await eventually(async () => (await chat.removals("spammer"))[0].removed > 0);
  assert.equal((await chat.getReport(report_id)).evidence.message.content, "buy now");
  assert.equal((await chat.resolveReport(report_id, "actioned", { note: "removed" })).state, "resolved");
}

async function sanction(chat) {
  const ban = { kind: "sign_in", reason: "Spam.", temp_id: "ban" };
  const imposed = await chat.imposeSanction("spammer", ban);
  assert.deepEqual([await chat.imposeSanction("spammer", ban)], await chat.sanctions("spammer"));
  assert.equal((await (await profile(await tokens.sign("spammer"))).json()).moderation.reason, "Spam.");
  assert.deepEqual([imposed.active, (await chat.liftSanction("spammer", imposed.sanction_id)).active], [true, false]);
}

async function signOut(chat) {
  const [phone, tablet] = await Promise.all(["phone", "tablet"].map((sid) => tokens.sign("leaver", { sid })));
  const untilRefused = (token) => eventually(async () => (await profile(token)).status === 401);
  await fetch(`${url}/v1/devices/register`, {
    method: "POST",
    headers: { authorization: `Bearer ${phone}`, "content-type": "application/json" },
    body: JSON.stringify({ token: "t", platform: "android", app_version: "4.2.0" }),
  });
  const [{ sign_in_id, platform, connected }] = await chat.sessions("leaver");
  assert.deepEqual([platform, connected], ["android", false]);
  assert.equal((await chat.devices("leaver"))[0].app_version, "4.2.0");
  await chat.updateUser("cn=a,dc=b", { name: "Comma" });
  assert.equal((await chat.getUsers(["cn=a,dc=b", "never-seen"])).map((user) => user.name).join(), "Comma");
  for (const as_user of [1, 2]) await chat.send({ to: "cn=a,dc=b", content: "hello", as_user });
  await eventually(async () => {
    const rows = await all(chat.conversations("cn=a,dc=b", { page_size: 1 }));
    return rows.length === 2 && ["1", "2"].every((peer) => rows.some((row) => row.peer_id === peer));
  });
  await chat.signOut("leaver", { sign_in_id });
  await untilRefused(phone);
  assert.equal((await profile(tablet)).status, 200);
  await chat.signOut("leaver");
  await untilRefused(tablet);
}

async function readTheAuditLog(chat) {
  const read = async () => (await chat.auditLog({ user: "leaver", action: "POST", limit: 1 })).entries;
  const { user_id, action } = await eventually(async () => (await read())[0]);
  assert.deepEqual([user_id, action], ["leaver", "POST /v1/app/users/{user_id}/sign-out"]);
}

async function manageAGroup(chat) {
  const { conversation_id: group } = await chat.createGroup("Dogs", [2], { as_user: 1 });
  await chat.renameGroup(group, "Big dogs", { as_user: 1 });
  await chat.updateConversation(group, { settings: { description: "Over 30 kg" } });
  const { name, settings } = await chat.getConversation(group);
  assert.deepEqual([name, settings.description], ["Big dogs", "Over 30 kg"]);
  await chat.addMembers(group, [3, 4, 5, 6]);
  await chat.removeMembers(group, [3, 4]);
  await chat.removeMember(group, 5);
  await chat.setRole(group, 2, "admin");
  const members = await all(chat.members(group, { page_size: 2 }));
  assert.deepEqual(members.map((it) => `${it.user_id} ${it.role}`).sort(), ["1 owner", "2 admin", "6 member"]);

  await chat.ban(group, [3, 4, 5]);
  await chat.unban(group, 4);
  assert.deepEqual((await all(chat.bans(group, { page_size: 1 }))).map((it) => it.user_id).sort(), ["3", "5"]);
  await chat.updateConversation(group, { settings: { type: `of ${group}` } });
  const [listed, ...others] = await all(chat.allConversations({ type: `of ${group}`, page_size: 1 }));
  assert.deepEqual([listed.name, others], ["Big dogs", []]);
  await chat.updateUser("listed", { name: "Lis" });
  assert.ok((await all(chat.allUsers({ page_size: 2 }))).some((it) => it.user_id === "listed"));
  return group;
}

async function writeAndRead(chat, group) {
  const file = await chat.upload(Buffer.from("ñandú"), {
    filename: "list.txt",
    content_type: "text/plain",
    as_user: 2,
  });
  const sent = await chat.send({ conversation_id: group, as_user: 2, attachments: [file], mentions: [1] });
  assert.deepEqual([sent.sender_id, sent.mentions], ["2", ["1"]]);
  assert.equal(await (await fetch((await chat.attachmentLink(group, sent.seq)).url)).text(), "ñandú");
  const { seq: last } = await chat.deleteMessage(group, sent.id);
  const events = await all(chat.history(group, { page_size: 3 }));
  assert.deepEqual(
    events.map(({ seq }) => seq),
    Array.from({ length: last }, (_, index) => index + 1),
  );
  assert.ok((await chat.historyPage(group, { before_seq: last, limit: 1 })).events[0].deleted_at_ms);
}

test("routers accept tokens of each algorithm", async () => {
  const keys = ["rsa", "ed25519"].map((kid) => ({ kid, privateKey: readFileSync(`${env.KEYS}/${kid}.key`) }));
  const ofApp = [{ secret: env.TERTULIA_TOKEN_SECRET }, ...keys].map(
    (key) => new TokenSigner({ ...key, issuer: "my-app" }),
  );
  for (const signer of [tokens, ...ofApp]) {
    assert.equal((await (await profile(await signer.sign(42))).json()).user_id, "42");
  }
});

test("any text is a user id in paths, queries and tokens", async () => {
  const { conversation_id: group } = await chat.createGroup("Odd", ["owner", ...ODD_IDS]);
  const members = await all(chat.members(group, { page_size: 1 }));
  assert.deepEqual(members.map((member) => member.user_id).sort(), ["owner", ...ODD_IDS].sort());
  for (const [number, user] of ODD_IDS.entries()) {
    assert.equal((await chat.updateUser(user, { name: `No. ${number}` })).user_id, user);
    const { user_id, name } = await (await profile(await tokens.sign(user))).json();
    assert.deepEqual([user_id, name], [user, `No. ${number}`]);
    const sent = await chat.send({ to: "owner", content: "hello", as_user: user });
    assert.deepEqual([sent.sender_id, sent.conversation_id], [user, directConversationId(user, "owner")]);
    assert.equal((await chat.removeMember(group, user)).members[0].user_id, user);
  }
});

test("a message whose response is lost is sent once", async (t) => {
  const responses = [];
  const proxy = await serve(t, async (request) => responses.push(await forward(request)) > 1 && responses.at(-1));
  const sent = await new Tertulia({ url: proxy, apiKey }).send({ to: "lost", content: "once" });
  assert.deepEqual(JSON.parse(responses[0].body).message, sent);
  assert.deepEqual(await all(chat.history(sent.conversation_id)), [sent]);
});

test("refusals have their classes", async () => {
  const { conversation_id } = await chat.createGroup("Errors", [1]);
  await chat.send({ conversation_id, content: "one", temp_id: "taken" });
  const cases = {
    UnauthorizedError: () => new Tertulia({ url, apiKey: "wrong" }).getUser(1),
    NotFoundError: () => chat.getUser("nobody"),
    ConflictError: () => chat.send({ conversation_id, content: "two", temp_id: "taken" }),
    NoChangeError: () => chat.addMembers(conversation_id, [1]),
    BadRequestError: () => chat.send({ conversation_id, content: "hello", colour: "red" }),
  };
  for (const [name, call] of Object.entries(cases)) await assert.rejects(call, { name, detail: /./, traceId: /./ });
});

/** Runs the page's one JavaScript block that contains the text, with these variables. */
function runExample(page, containing, names) {
  const text = readFileSync(new URL(`../../../docs/build/${page}`, import.meta.url), "utf8");
  const blocks = text.match(/(?<=```js\n).*?(?=```)/gs).filter((block) => block.includes(containing));
  assert.equal(blocks.length, 1);
  return new Function(...Object.keys(names), `return (async () => {${blocks[0]}})()`)(...Object.values(names));
}

test("the example bot streams its answer", async () => {
  const question = await chat.send({ to: "help-bot", content: "Why?", as_user: "curious" });
  const [conversationId, model] = [question.conversation_id, { answer: () => ["Be", "cause"] }];
  await runExample("bots.md", "chat.stream", { chat, conversationId, model, question });
  const [, answer] = await all(chat.history(conversationId));
  assert.deepEqual([answer.sender_id, answer.content], ["help-bot", "Because"]);
});

test("the example follows the feed from its cursor", async () => {
  const [cursors, printed] = [[], new Map()];
  const old = await chat.send({ to: "follower", content: "old" });
  await all(chat.feed({ save: (cursor) => cursors.push(cursor), follow: false }));
  const sent = await chat.send({ to: "follower", content: "new" });
  const running = runExample("feed.md", "chat.feed", {
    chat,
    console: { log: (type, data) => printed.set(data.id, type) },
    loadCursor: async () => cursors.pop(),
    storeCursor() {
      if (printed.has(sent.id)) throw new Error("enough");
    },
  });
  await assert.rejects(running, { message: "enough" });
  assert.deepEqual([printed.get(old.id), printed.get(sent.id)], [undefined, "message.created"]);
});
