// Teams against a real cluster. tests/cluster/tests/clients/backend.rs runs this file.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Tertulia, TokenSigner, WebhookVerifier } from "../src/index.js";
import { all, eventually, forward } from "./requests.mjs";
import { serve } from "./server.mjs";

const { TERTULIA_URL: url, TERTULIA_API_KEY: apiKey, ...env } = process.env;
const TEAM = "Añil & Co/../a+b %2F?#";

const chat = new Tertulia({ url, apiKey });
const tokens = new TokenSigner({ privateKey: env.TERTULIA_PRIVATE_KEY, issuer: env.TERTULIA_ISSUER });

async function status(user, team, method = "GET", path = "/profile") {
  const headers = { authorization: `Bearer ${await tokens.sign(user, { team })}` };
  return (await fetch(`${url}/v1${path}`, { method, headers })).status;
}

test("a team's data can be exported and erased, and its webhooks name the team", async (t) => {
  const webhooks = [];
  const receive = ({ body, headers }) => {
    webhooks.push(new WebhookVerifier(env.TERTULIA_WEBHOOK_SECRET).verify(body, headers));
    return { status: 204 };
  };
  await serve(t, receive, Number(env.WEBHOOK_PORT));
  await chat.updateUser("ana", { team: TEAM });
  await chat.updateUser("ana", { name: "Ana", app_data: { verified: true } });
  const { type, team, data } = await eventually(() => webhooks[0]);
  assert.deepEqual([type, team, data.app_data], ["user.updated", TEAM, { verified: true }]);
  const group = await fill();
  await exportAll();
  await erase(t, group);
});

async function fill() {
  for (const name of ["back", "bea", "guest"]) await chat.updateUser(name, { name, team: TEAM });
  await chat.updateUser("zoe", { name: "Zoe", team: 7n });
  assert.ok((await chat.updateUser("bot", { name: "Bot", teamless: true })).teamless);
  assert.deepEqual([await status("ana", TEAM), await status("ana", 7)], [200, 401]);
  await chat.eraseUser("back");
  await chat.mergeUser("guest", { into: "ana" });
  await chat.send({ content: "Stays", to: "zoe", as_user: "bot" });
  await chat.send({ content: "Goes", to: "bea", as_user: "ana" });

  const { conversation_id: group } = await chat.createGroup("General", [], {
    settings: { team: TEAM, app_owned: true },
  });
  await chat.addMembers(group, ["ana", "bot", "zoe"]);
  await chat.ban(group, ["bea"], { locked: true });
  const file = await chat.upload(Buffer.from("plan"), {
    filename: "a.txt",
    content_type: "text/plain",
    as_user: "ana",
  });
  const byAna = { conversation_id: group, as_user: "ana" };
  const sent = await chat.send({ ...byAna, attachments: [file], locked: true });
  const edited = await chat.send({ ...byAna, content: "Draft" });
  await chat.editMessage(group, edited.id, { content: "Final", locked: true });
  for (const { id } of [sent, edited]) {
    assert.equal(await status("ana", TEAM, "DELETE", `/conversations/${group}/messages/${id}?temp_id=d`), 403);
  }
  for (let number = 0; number < 200; number++) await chat.send({ conversation_id: group, content: `${number}` });
  const records = await all(chat.feed({ types: ["message.created"], follow: false }));
  assert.deepEqual(new Set(records.map((it) => it.team)), new Set([TEAM, "7"]));
  await eventually(async () => (await chat.getMerge("guest")).state === "done");
  await eventually(async () => (await chat.getErasure("back")).state === "done");
  await chat.updateUser("back", { name: "Back", disabled: false });
  return group;
}

async function exportAll() {
  const exporter = new Tertulia({ url, apiKey: "tertulia_export" });
  const records = await all(exporter.exportTeam(TEAM));
  const exported = (type) => records.filter((it) => it.type === type).map((it) => it.data);
  const values = (type, field) => exported(type).map((it) => it[field]);
  assert.deepEqual(values("user", "user_id").sort(), ["ana", "back", "bea", "guest"]);
  assert.deepEqual(
    values("conversation", "settings").map((it) => it.team),
    [TEAM, TEAM],
  );
  assert.deepEqual(values("member", "user_id").sort(), ["ana", "ana", "bea", "bot", "zoe"]);
  assert.deepEqual(values("ban", "locked"), [true]);
  assert.equal(exported("event").filter((it) => it.kind === "message").length, 203);
  const [{ conversation_id, seq, index }] = exported("file");
  const link = await exporter.attachmentLink(conversation_id, seq, index);
  assert.equal(await (await fetch(link.url)).text(), "plan");
}

async function erase(t, group) {
  const others = async () => [await all(chat.exportTeam(7)), await chat.getUser("bot")];
  const [before, seen] = [await others(), {}];
  const faults = {
    "PATCH 1": { status: 429 },
    "DELETE 1": { status: 503 },
    "DELETE 3": { status: 400, body: "crash" },
  };
  const proxy = await serve(t, async (request) => {
    seen[request.method] = (seen[request.method] ?? 0) + 1;
    const [step, response] = [`${request.method} ${seen[request.method]}`, await forward(request)];
    if (step === "POST 2") {
      await chat.updateUser("late", { name: "Late", team: TEAM });
      await chat.createGroup("Late", ["late"], { settings: { team: TEAM } });
    }
    return faults[step] ?? response;
  });
  const eraser = new Tertulia({ url: proxy, apiKey: "tertulia_erase", attempts: 1 });
  await assert.rejects(eraser.eraseTeam(TEAM), /crash/);
  const report = await eraser.eraseTeam(TEAM);
  assert.ok(report.users >= 4);
  assert.equal(report.conversations, 1);

  for (const user of ["ana", "bea", "guest", "late"]) assert.equal((await chat.getErasure(user)).state, "done");
  assert.deepEqual(await all(chat.exportTeam(TEAM)), []);
  assert.equal((await chat.getUser("back")).name, undefined);
  assert.deepEqual(await eraser.eraseTeam(TEAM), { users: 0, conversations: 0 });
  await assert.rejects(chat.getConversation(group), { code: "not_found" });
  const signIns = [status("ana", TEAM), status("new", TEAM), status("zoe", 7), status("bot")];
  assert.deepEqual(await Promise.all(signIns), [403, 403, 200, 200]);
  assert.deepEqual(await others(), before);
}
