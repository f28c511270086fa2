// Opens the SQLite database that a release's TypeScript client left, checks it offline, and sends its outbox. See phone.mjs for the
// arguments.

import assert from "node:assert/strict";

import { openClient, tokens, until, url } from "./phone.mjs";

const HISTORY = Array.from({ length: 12 }, (_, at) => (at === 2 ? "See you at the café" : `History ${at + 1}`));
const UNSENT = ["Unsent 1", "Unsent 2", "Unsent file"];
/** The sample of 0.3.0 and 0.4.0, that of 0.5.0, and that of 0.6.0. */
const SAMPLES = [
  { owner: "olga", peer: "pablo", polls: [], fileSeq: 15 },
  { owner: "ulla", peer: "vito", polls: ["📊 Lunch?"], fileSeq: 17 },
  { owner: "ursula", peer: "victor", polls: ["📊 Lunch?"], fileSeq: 16 },
];

const { owner, peer, polls, fileSeq } = SAMPLES.find((sample) => sample.owner in tokens);
const client = await openClient(".", { userId: owner, token: tokens[owner] });
const firstLines = (texts) => texts.filter(Boolean).map((text) => text.split("\n")[0]);
const expected = [...HISTORY, ...polls, ...UNSENT];

const conversation = client.direct(peer);
await client.loadOlder(conversation);
assert.deepEqual(firstLines(client.timeline(conversation).map((item) => item.text)), expected);
assert.equal(conversation.kept.draft, "Half a sente");
const { hits } = await client.search.local("cafe");
assert.deepEqual(
  hits.map((hit) => hit.seq),
  [3],
);

client.start();
await until("the outbox is not sent", () => client.outgoing(conversation).length === 0);
await client.stop();

async function getAsPeer(path) {
  const headers = { authorization: `Bearer ${tokens[peer]}` };
  const response = await fetch(`${url}/v1/conversations/${conversation.id}/${path}`, { headers });
  assert.equal(response.status, 200, path);
  return response.json();
}
const { events } = await getAsPeer("messages?after_seq=0");
assert.deepEqual(firstLines(events.map((event) => event.content)), expected);
const link = await getAsPeer(`messages/${fileSeq}/attachments/0`);
assert.equal(await (await fetch(link.url)).text(), "Flour, eggs, milk");
