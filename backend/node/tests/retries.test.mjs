// Retries and errors, against a scripted server.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Tertulia } from "../src/index.js";
import { serve } from "./server.mjs";

const ACK = { status: 201, body: '{"message": {"seq": 1}}' };
const HELLO = { to: 42, content: "hello" };

function problem(status, code, fields) {
  const body = JSON.stringify({ code, detail: "why", retryable: status === 429, ...fields });
  return { status, body, headers: { "x-trace-id": "trace" } };
}

/** A client of a server with these responses. Its waits between attempts are recorded and skipped. */
async function scripted(t, responses, options) {
  const [requests, waits, real] = [[], [], setTimeout];
  const url = await serve(t, (request) => responses[requests.push(request) - 1]);
  t.mock.method(globalThis, "setTimeout", (run, ms, ...rest) => {
    if (!new Error().stack.includes("src/transport.js")) return real(run, ms, ...rest);
    waits.push(ms);
    return real(run, 0);
  });
  // Outside of the transport's stack, so that the timers of `fetch` are not taken for waits.
  const detached = (...request) => new Promise((resolve) => setImmediate(() => resolve(fetch(...request))));
  return { chat: new Tertulia({ url, apiKey: "key", fetch: detached, ...options }), url, requests, waits };
}

test("the same request is repeated after the wait that the server asks for", async (t) => {
  const full = { status: 503, body: "full", headers: { "retry-after": "9" } };
  const cut = { status: 201, body: "{", headers: { "content-length": "99", connection: "close" } };
  const overloaded = problem(429, "overloaded", { retry_after_ms: 7500 });
  const { chat, requests, waits } = await scripted(t, [full, overloaded, undefined, cut, ACK]);
  assert.deepEqual(await chat.send(HELLO), { seq: 1 });
  assert.deepEqual(requests, Array(5).fill(requests[0]));
  assert.deepEqual(waits.slice(0, 2), [9000, 7500]);
  assert.ok(waits[2] >= 1000 && waits[2] <= 2000 && waits[3] >= 2000 && waits[3] <= 4000, waits.join());
});

test("a request that times out is repeated", async (t) => {
  const { chat, requests } = await scripted(t, [new Promise(() => {}), ...Array(50).fill(ACK)], {
    timeoutMs: 300,
    attempts: 50,
  });
  await chat.send(HELLO);
  assert.deepEqual(requests[1].body, requests[0].body);
});

test("attempts are bounded, and the error has the temp_id", async (t) => {
  const { chat, requests } = await scripted(t, [undefined, undefined, undefined, ACK], { attempts: 3 });
  const error = await chat.send(HELLO).catch((error) => error);
  assert.deepEqual([error.name, error.status, error.retryable], ["UnavailableError", undefined, true]);
  assert.deepEqual(
    requests.map(({ body }) => JSON.parse(body).temp_id),
    Array(3).fill(error.tempId),
  );
});

test("a wait beyond the deadline is left to the caller", async (t) => {
  const { chat, waits } = await scripted(t, [problem(429, "rate_limited", { retry_after_ms: 61_000 }), ACK]);
  await assert.rejects(chat.getUser(42), { name: "RateLimitedError", retryAfterMs: 61_000 });
  assert.deepEqual(waits, []);
});

test("other errors are thrown at once", async (t) => {
  const cases = [
    [problem(409, "conflict"), { name: "ConflictError", code: "conflict", traceId: "trace" }],
    [problem(400, "constructor"), { name: "TertuliaError", code: "constructor" }],
    [{ status: 307, headers: { location: "/elsewhere" } }, { code: "unexpected_response" }],
    [{ status: 200, body: "<html>" }, { code: "unexpected_response" }],
  ];
  const { chat } = await scripted(
    t,
    cases.map(([response]) => response),
  );
  for (const [{ status }, expected] of cases) await assert.rejects(chat.send(HELLO), { ...expected, status });
});

test("mistakes are refused before any request", async (t) => {
  const { chat, url, requests } = await scripted(t, []);
  await assert.rejects(chat.getConversation("../users/42"), /not a valid Tertulia id/);
  await assert.rejects(chat.send({ content: "hello" }), /either/);
  await assert.rejects(chat.createGroup("we", "ana"), /array/);
  await assert.rejects(chat.createGroup("we", ["ana"], { asUser: 1 }), /unknown option asUser/);
  assert.throws(() => new Tertulia({ url: url.replace("http", "ws"), apiKey: "key" }), /url/);
  assert.throws(() => new Tertulia({ url, apiKey: undefined }), /apiKey/);
  assert.deepEqual(requests, []);
});
