// examples/assistant on a bad day. Its webhooks pass a relay, which sends each of them twice.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { test } from "node:test";

import { screenOf, until } from "./stage.mjs";

const FOLDER = join(import.meta.dirname, "../../examples/assistant");
const SITE = `http://127.0.0.1:${process.env.PORT}`;

async function startSite(t, variables) {
  const env = { ...process.env, ...variables };
  const site = spawn(process.execPath, ["site.mjs"], { cwd: FOLDER, env, stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => site.kill());
  await once(site.stdout, "data");
  return site;
}

/** Returns the webhooks so far, each with a function that sends it again. */
function startRelay(t) {
  const webhooks = [];
  const relay = createServer(async (request, response) => {
    const body = await buffer(request);
    const headers = Object.entries(request.headers).filter(([name]) => name.startsWith("webhook-"));
    const send = () => fetch(`${SITE}/webhook`, { method: "POST", headers, body });
    webhooks.push({ ...JSON.parse(body), send });
    response.end();
    await Promise.allSettled([send(), send()]);
  }).listen(process.env.WEBHOOK_PORT, "127.0.0.1");
  t.after(() => relay.close());
  return webhooks;
}

test("its back end has at most 60 lines", () => {
  assert.ok(readFileSync(join(FOLDER, "agent.mjs"), "utf8").trimEnd().split("\n").length <= 60);
});

test("a stop, a refund whose agent is killed, and a hand-over", async (t) => {
  const [REFUNDS, webhooks] = [mkdtempSync(join(tmpdir(), "refunds-")), startRelay(t)];
  t.after(() => rmSync(REFUNDS, { recursive: true }));
  const site = await startSite(t, { REFUNDS, WORD_MS: 400, PAYMENT_MS: 600_000 });
  const { conversation_id: id } = await (await fetch(`${SITE}/sign-in?user=ana`)).json();
  const [laptop, phone, staff] = await Promise.all(["ana", "ana", "clara"].map((user) => screenOf(t, user, id)));
  const write = ({ client, conversation }, text) => client.send(conversation, text);
  const approve = async ({ client, conversation, answerWith }) =>
    client.answers.decide(conversation, (await answerWith("waiting")).approvals.at(-1), true);

  await write(laptop, "How do returns work?");
  await until(() => phone.rows().at(-1)?.text?.includes("Returns"));
  await phone.client.answers.stop(phone.conversation, await phone.answerWith("writing"));
  assert.match((await laptop.answerWith("stopped")).messages[0].content, /^## Returns/);

  await write(laptop, "Please refund order 42");
  await assert.rejects(approve(laptop), { code: "forbidden" });
  assert.deepEqual(readdirSync(REFUNDS), []);
  await approve(staff);
  // The money has gone, and the agent does not know that yet.
  await until(() => readdirSync(REFUNDS).length > 0);
  site.kill("SIGKILL");
  await once(site, "exit");
  await startSite(t, { REFUNDS, WORD_MS: 0, PAYMENT_MS: 0 });
  await until(() => laptop.rows().at(-1).event?.answer.status === "interrupted");
  const reloaded = await screenOf(t, "ana", id);
  await reloaded.client.answers.retry(reloaded.conversation, await reloaded.answerWith("interrupted"));
  await until(() => staff.rows().at(-1).shownAnswer.blocks.at(-1).approval?.isRepeated);
  await approve(staff);
  assert.equal((await staff.answerWith("done")).parts.at(-1).text, "Your refund is on its way.");

  const repeatAll = () => Promise.all(webhooks.map(async (it) => assert.equal((await it.send()).status, 200)));
  await repeatAll();
  await write(phone, "I want a person");
  await until(() => staff.rows().at(-1).event?.content === "A colleague will reply here.");
  await write(phone, "Refund order 43 too");
  await until(() => webhooks.some((it) => it.data.content === "Refund order 43 too"));
  await repeatAll();
  await write(staff, "Clara here.");
  await until(() => laptop.rows().at(-1).text === "Clara here.");
  const shown = laptop.rows().map((it) => it.answer?.status ?? it.sender);
  assert.equal(shown.join(" "), "ana stopped ana interrupted done ana done ana clara");
  const refunds = readdirSync(REFUNDS).map((key) => JSON.parse(readFileSync(join(REFUNDS, key))));
  assert.deepEqual(refunds, [{ customer: "ana", order: 42 }]);
});
