// A stand-in for a provider of OpenAI's chat completions, and for the travel service that the agents' tools call.
//
// It enforces what real providers document: each tool call must come back with its reasoning and a result, and a
// request must fit the context limit. It numbers its calls from 0 in each response. The model's name is the
// conversation's id.

import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

/** Marker strings that must never appear in anything that a user receives. */
export const CANARIES = { reasoning: "margin-canary", fare: "net-fare-canary" };
const CONTEXT_BYTES = 128_000;

export const textOf = ({ content }) =>
  typeof content === "string" ? content : (content ?? []).map((it) => it.text ?? `<${it.type}>`).join("\n");
const reasoningOf = (it) =>
  it.reasoning_content ?? it.reasoning ?? it.reasoning_details?.map(({ text }) => text).join("");

function complaintAbout(messages) {
  if (JSON.stringify(messages).length > CONTEXT_BYTES) return "the context is too long";
  if (messages[0]?.role !== "user" || messages.at(-1).role === "assistant") return "the roles are out of order";
  for (const [index, message] of messages.entries()) {
    const ids = message.tool_calls?.map((it) => it.id) ?? [];
    if (ids.length > 0 && !reasoningOf(message)?.includes(CANARIES.reasoning)) return "a tool call lacks its reasoning";
    if (message.role === "assistant" && ids.length === 0 && !textOf(message)) return "a message is empty";
    const results = messages.slice(index + 1, index + 1 + ids.length).map((it) => it.tool_call_id);
    if (ids.some((id) => !results.includes(id))) return "a tool call lacks its result";
  }
}

/**
 * Calls the tool that the newest order names, unless its result is known. After a search for TP70…, books that flight.
 */
function replyTo(messages) {
  const all = messages.map(textOf).join("\n");
  const last = messages.at(-1);
  if (last.role === "tool") {
    const [, found] = /search of (TP70\d+) done/.exec(textOf(last)) ?? [];
    return found ? { call: { name: "book", arguments: JSON.stringify({ flight: found }) } } : { text: "Done." };
  }
  const turn = messages.slice(
    messages.findLastIndex((it) => it.role !== "user" && !textOf(it).startsWith("[earlier")) + 1,
  );
  const orders = turn
    .filter((it) => it.role === "user")
    .map(textOf)
    .join("\n");
  const [, name, flight] = [...orders.matchAll(/(book|search) (TP\d+)/g)].at(-1) ?? [];
  if (name && !all.includes(`${name} of ${flight} done`))
    return { call: { name, arguments: JSON.stringify({ flight }) } };
  return { text: "Here are a few words.", finish: /visa/.test(orders) ? "length" : "stop" };
}

export async function startProvider() {
  /**
   * A record for each conversation, with its `prompts`, `refusals`, tool `calls` and `runs`. A test sets `beforeReply`
   * or `beforeResult` to delay a reply or a tool's result.
   */
  const records = new Map();
  const of = (id) => records.get(id) ?? records.set(id, { prompts: [], refusals: [], calls: [], runs: [] }).get(id);

  async function complete({ model, messages }, response, isOpenRouter) {
    const [record, complaint] = [of(model), complaintAbout(messages)];
    record.prompts.push(messages);
    if (complaint) {
      record.refusals.push(`${complaint}: ${JSON.stringify(messages).slice(0, 3000)}`);
      return response.writeHead(400).end(JSON.stringify({ error: { message: complaint } }));
    }
    response.writeHead(200, { "content-type": "text/event-stream" });
    const send = (delta, finish_reason = null) => {
      const chunk = {
        id: "c",
        object: "chat.completion.chunk",
        created: 1,
        model,
        choices: [{ index: 0, delta, finish_reason }],
      };
      response.write(`data: ${JSON.stringify(chunk)}\n\n`);
    };
    for (const text of ["Our ", `${CANARIES.reasoning} is ${record.prompts.length} %.`]) {
      const details = [{ type: "reasoning.text", text, format: "unknown", index: 0 }];
      send(
        isOpenRouter
          ? { role: "assistant", reasoning: text, reasoning_details: details }
          : { role: "assistant", reasoning_content: text },
      );
    }
    await record.beforeReply?.();
    const { text, call, finish = "stop" } = replyTo(messages);
    for (const content of text?.split(/(?= )/) ?? []) await sleep(5, send({ content }));
    if (call) record.calls.push({ name: call.name, ...JSON.parse(call.arguments), atMs: Date.now() });
    if (call) send({ tool_calls: [{ index: 0, id: "call_0", type: "function", function: call }] });
    send({}, call ? "tool_calls" : finish);
    response.end("data: [DONE]\n\n");
  }

  async function runTool({ conversation, ...run }, response) {
    const record = of(conversation);
    const call = record.calls.findLast((it) => it.name === run.name && it.flight === run.flight);
    record.runs.push({ ...run, calledAtMs: call?.atMs, atMs: Date.now() });
    await record.beforeResult?.();
    const offers = run.name === "search" ? `${CANARIES.fare} ${"offer ".repeat(record.offers ?? 1)}` : undefined;
    response.end(JSON.stringify({ status: `${run.name} of ${run.flight} done`, offers }));
  }

  const server = createServer(async (request, response) => {
    const body = await json(request).catch(() => null);
    if (body && request.url === "/tool") await runTool(body, response);
    else if (body) await complete(body, response, request.url.startsWith("/openrouter"));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, of, close: () => server.close().closeAllConnections() };
}
