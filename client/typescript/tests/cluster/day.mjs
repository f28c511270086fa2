// Simulates an app that shows the kits' conversation list, for the Rust tests in `clients::cost`: day.mjs URL USER
// TOKEN.
//
// It performs one action for each line that it reads, waits until the client is quiet, and prints a line of JSON: the
// commands that were sent, the frames both ways, the bytes that came, and after a first start the bytes until 20 rows had names and previews.

import { once } from "node:events";
import { connect, createServer } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import { WebSocket } from "ws";

import { Client } from "../../src/index.js";
import { listView } from "../../src/views/index.js";

const ROWS_ON_SCREEN = 15;
const FIRST_ROWS = 20;
const QUIET_MS = 1_000;
/** A throttled data plan: 64 kbit/s. */
const SLOW_BYTES_PER_MS = 8;

const [url, userId, token] = process.argv.slice(2);

let [sent, bytes, firstBytes, lastAtMs, connections] = [[], 0, undefined, 0, 0];
let [client, list, frames] = [null, null, 0];
const unanswered = new Set();

class Recorded extends WebSocket {
  constructor(address, protocols) {
    super(address, protocols, { perMessageDeflate: false });
    connections++;
    unanswered.clear();
    this.on("message", (frame) => {
      [frames, bytes, lastAtMs] = [frames + 1, bytes + frame.length, Date.now()];
      for (const { id } of [JSON.parse(frame)].flat()) unanswered.delete(id);
    });
  }

  send(frame) {
    for (const command of [JSON.parse(frame)].flat()) {
      sent.push(command);
      if (command.id !== undefined) unanswered.add(command.id);
    }
    [frames, lastAtMs] = [frames + 1, Date.now()];
    super.send(frame);
  }
}

/** A proxy that passes the server's bytes on slowly. */
async function slowUrl() {
  const { hostname, port } = new URL(url);
  const proxy = createServer(async (near) => {
    const far = connect(Number(port), hostname);
    near.on("error", () => far.destroy()).pipe(far);
    try {
      for await (const chunk of far) {
        for (let at = 0; at < chunk.length && near.writable; at += 800) {
          const piece = chunk.subarray(at, at + 800);
          await sleep(piece.length / SLOW_BYTES_PER_MS);
          near.write(piece);
        }
      }
    } catch {
      // The client has left.
    }
    near.destroy();
  });
  await once(proxy.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${proxy.address().port}`;
}

async function firstStart(address) {
  await client?.stop();
  client = await Client.open({
    url: address,
    userId,
    token: () => token,
    platform: "ios",
    version: "1.0",
    previews: "onScreen",
    WebSocket: Recorded,
  });
  list = listView(client, { windowed: true });
  list.subscribe(() => {
    const { items } = list.getSnapshot();
    client.screen?.show(
      list,
      items.slice(0, ROWS_ON_SCREEN).map((row) => row.id),
    );
    if (items.slice(0, FIRST_ROWS).filter((row) => row.title && row.preview).length === FIRST_ROWS)
      firstBytes ??= bytes;
  });
  client.start();
}

async function quiet() {
  lastAtMs = Date.now();
  const isBusy = () => unanswered.size > 0 || (!client.isInBackground && !client.isCaughtUp);
  while (isBusy() || Date.now() - lastAtMs < QUIET_MS) await sleep(20);
}

const ACTIONS = {
  "first-start": (speed) => (speed === "slowly" ? slowUrl().then(firstStart) : firstStart(url)),
  foreground: () => client.foreground(),
  background: () => client.background(),
  async open(peer) {
    const conversation = client.direct(peer);
    client.show(conversation);
    while (unanswered.size > 0 || !conversation.log.last) await sleep(5);
    client.markRead();
    client.show(null);
  },
  async send(peer) {
    client.typing.tell(client.direct(peer), true);
    await client.send(client.direct(peer), { content: "hello" });
  },
  async react() {
    const [conversation] = client.list();
    await client.react(
      conversation,
      conversation.log.events.findLast((it) => it.kind === "message"),
      "👍",
    );
  },
  wait() {},
};

for await (const line of createInterface({ input: process.stdin })) {
  const [action, argument] = line.split(" ");
  await ACTIONS[action](argument);
  await quiet();
  const { items } = list.getSnapshot();
  console.log(
    JSON.stringify({ sent, frames, bytes, firstBytes, connections, rows: items.length, badge: client.badge }),
  );
  [sent, frames, bytes, firstBytes, connections] = [[], 0, 0, undefined, 0];
}
await client?.stop();
