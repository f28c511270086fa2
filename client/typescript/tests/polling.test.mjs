// The fallback to long polling, over real HTTP, against a server that blocks WebSockets and loses responses.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { WebSocket, WebSocketServer } from "ws";
import { Connection } from "../src/client/connection.js";

const WELCOME = { limits: { commands_in_flight: 64, frame_bytes: 65_536 }, ping_interval_ms: 25_000, level: 19 };
const replyTo = ({ id, type, data }) => ({ id, type: "ok", data: type === "hello" ? WELCOME : data });

/** Follows the protocol strictly, and cuts the first response to every request that has a number. */
async function start(t, parts = {}) {
  const server = { blocks: true, ways: [], commands: [], close: null, stoppedBy: null };
  const seen = new Set();
  let [seq, number, last, waiting] = [0, 0, null, []];
  const http = createServer(async (request, response) => {
    const query = new URL(request.url, "http://localhost").searchParams;
    const body = await request.toArray().then(Buffer.concat, () => null);
    if (!body) return;
    const answer = (json) => {
      if (query.size > 1 && !seen.has(request.url)) return seen.add(request.url), response.destroy();
      response.end(JSON.stringify(json));
    };
    if (!query.has("sid")) return server.ways.push("polling"), answer({ sid: "1.a" });
    if (request.method === "DELETE") return server.ways.push("closed"), answer({});
    if (request.method === "POST") {
      assert.ok(body.length <= 65_536 && [seq, seq + 1].includes(Number(query.get("seq"))));
      const commands = Number(query.get("seq")) > seq ? String(body).split("\x1e").map(JSON.parse) : [];
      seq = Number(query.get("seq"));
      server.commands.push(...commands);
      waiting.push(...commands.map(replyTo));
      return answer({});
    }
    if (Number(query.get("ack")) === number - 1) return answer(last);
    assert.equal(Number(query.get("ack")), number);
    await until(() => waiting.length > 0 || server.close || request.socket.destroyed);
    if (waiting.length === 0) return answer({ ack: number, frames: [], close: server.close });
    answer((last = { ack: ++number, frames: waiting.splice(0) }));
  });
  const sockets = new WebSocketServer({ noServer: true });
  http.on("upgrade", (request, socket, head) => {
    server.ways.push("websocket");
    // A client that is stopped resets its connections.
    socket.on("error", () => {});
    if (server.blocks) return socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
    sockets.handleUpgrade(request, socket, head, (open) => {
      open.on("message", (frame) => open.send(JSON.stringify([JSON.parse(frame)].flat().map(replyTo))));
    });
  });
  await once(http.listen(0, "127.0.0.1"), "listening");
  const connection = new Connection({
    ...{ url: `ws://127.0.0.1:${http.address().port}/v1/ws`, WebSocket, token: async () => "t", hello: () => ({}) },
    ...{ welcome: () => null, push() {}, state() {}, stopped: (code) => (server.stoppedBy = code), ...parts },
  });
  t.after(() => (connection.stop(), http.close(), http.closeAllConnections()));
  connection.start();
  return { server, connection };
}

async function until(condition) {
  for (const end = Date.now() + 20_000; !condition(); await new Promise((resolve) => setTimeout(resolve, 5))) {
    assert.ok(Date.now() < end, `never: ${condition}`);
  }
}

test("without a WebSocket it polls, survives lost responses, and tries a WebSocket first the next time", async (t) => {
  const { server, connection } = await start(t);
  await until(() => connection.isOnline);
  const sent = [1, 2, 3, 4].map((n) => ({ n, text: "ñ".repeat(12_000) }));
  assert.deepEqual(await Promise.all(sent.map((data) => connection.request("echo", data))), sent);
  assert.deepEqual(server.commands.slice(1).map(({ data }) => data.n), [1, 2, 3, 4]);

  connection.stop();
  await until(() => server.ways.includes("closed"));
  server.blocks = false;
  connection.start();
  await until(() => connection.isOnline);
  assert.deepEqual(server.ways, ["websocket", "polling", "closed", "websocket"]);
});

test("a close code in a poll's response counts like a WebSocket's", async (t) => {
  const { server, connection } = await start(t);
  await until(() => connection.isOnline);
  server.close = 4426;
  await until(() => server.stoppedBy === "client_outdated");
});

test("with `fetch: null` it never polls", async (t) => {
  const { server } = await start(t, { fetch: null });
  await until(() => server.ways.length >= 2);
  assert.deepEqual(server.ways.slice(0, 2), ["websocket", "websocket"]);
});
