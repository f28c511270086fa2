// Two members of a group vote: Ana with an earlier release's package of the TypeScript client, and Bea with the current client.
// After each step, both screens must show the same result.
//
//   poll.mjs PACKAGE URL GROUP_ID ANAS_ID ANAS_TOKEN BEAS_ID BEAS_TOKEN

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";

const CURRENT = join(import.meta.dirname, "../../../../../client/typescript");
const { WebSocket } = createRequire(join(CURRENT, "package.json"))("ws");
const [earlier, url, group, ...logins] = process.argv.slice(2);

async function becomes(expected, read) {
  for (const endMs = Date.now() + 20_000; read() !== expected && Date.now() < endMs;) await sleep(20);
  assert.equal(read(), expected);
}

async function open(folder, userId, token) {
  const load = (path) => import(pathToFileURL(join(folder, "src", path)).href);
  const [{ Client }, views] = [await load("index.js"), await load("views/index.js")];
  const client = await Client.open({ url, userId, token: () => token, platform: "bot", version: "1.0", WebSocket });
  client.start();
  await becomes(group, () => client.conversation(group)?.id);
  const [conversation, view] = [client.conversation(group), views.messagesView(client, group)];
  view.subscribe(() => {});
  views.showing(client, group);
  // Its author cannot vote until the poll is acknowledged, which may be after the other member has it.
  const row = () => view.getSnapshot().items.findLast((it) => it.poll && it.event);
  return {
    ask: (question) => client.send(conversation, views.pollMessage({ question, options: ["Pizza", "Salad"] })),
    vote: (index) => views.vote(client, conversation, row(), index),
    react: (emoji) => client.react(conversation, row().event, emoji),
    edit: (text) => client.edit(conversation, row().event, text),
    close: () => views.closePoll(client, conversation, row()),
    result() {
      const { question, options = [], isClosed } = row()?.poll ?? {};
      return `${question} ${options.map((it) => it.count)}${isClosed ? " closed" : ""}`;
    },
  };
}

const [ana, bea] = [await open(earlier, ...logins.slice(0, 2)), await open(CURRENT, ...logins.slice(2))];
async function step(done, result) {
  await done;
  for (const member of [ana, bea]) await becomes(result, member.result);
}

// Bea is the group's admin, so she closes both polls.
for (const [author, question] of [
  [ana, "Lunch?"],
  [bea, "Dinner?"],
]) {
  await step(author.ask(question), `${question} 0,0`);
  await step(Promise.all([ana.vote(0), bea.vote(0)]), `${question} 2,0`);
  await step(ana.vote(1), `${question} 1,1`);
  await step(bea.vote(1), `${question} 0,2`);
  await step(ana.react("1. Pizza"), `${question} 1,1`);
  await step(author.edit(`📊 ${question}\n1. Pizza\n2. Soup`), `${question} 0,0`);
  await step(Promise.all([ana.vote(0), bea.vote(1)]), `${question} 1,1`);
  await step(bea.close(), `${question} 1,1 closed`);
  const late = await ana.react("2. Soup");
  await becomes("failed", () => late.state);
  await step(null, `${question} 1,1 closed`);
}
process.exit(0);
