// Stands in for a language model, so that the example needs no account. It knows "refund … NUMBER" and "person".

import { simulateReadableStream } from "ai";
import { MockLanguageModelV4 } from "ai/test";

const POLICY = `## Returns

You can return anything that is **unused**. The time depends on what it is:

| item | days | postage |
|---|--:|---|
| clothes | 30 | free |
| books | 14 | 3 € |
| electronics | 14 | free |

1. Put the item back into its box.
2. Write the order's number on it.
3. Ask me for a refund, such as *refund order 42*.

If you would rather talk to a person, just say so.`;

function say(/** @type {string} */ text) {
  const deltas = text.split(/(?<=\s)/).map((delta) => ({ type: "text-delta", id: "0", delta }));
  return [{ type: "text-start", id: "0" }, ...deltas, { type: "text-end", id: "0" }];
}

function call(/** @type {string} */ toolName, input = {}) {
  return { type: "tool-call", toolCallId: crypto.randomUUID(), toolName, input: JSON.stringify(input) };
}

function replyTo(/** @type {any} */ { role, content }) {
  const { text = "", toolName, output } = content.at(-1);
  if (toolName === "handOver") return say("A colleague will reply here.");
  if (role === "tool") return say(output.type === "json" ? "Your refund is on its way." : "I cannot refund that.");
  const order = Number(/refund\D*(\d+)/i.exec(text)?.[1]);
  if (order) return [...say("I will ask a colleague to approve that."), call("refund", { order })];
  return /person|human/i.test(text) ? [call("handOver")] : say(POLICY);
}

export const scriptedModel = new MockLanguageModelV4({
  async doStream({ prompt }) {
    /** @type {any[]} */
    const chunks = replyTo(prompt.at(-1));
    const unified = chunks.at(-1).type === "tool-call" ? "tool-calls" : "stop";
    chunks.push({ type: "finish", finishReason: { unified }, usage: { inputTokens: {}, outputTokens: {} } });
    return { stream: simulateReadableStream({ chunks, chunkDelayInMs: Number(process.env.WORD_MS ?? 60) }) };
  },
});
