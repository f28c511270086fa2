// A back end whose answers the test writes, chunk by chunk.

import { PassThrough } from "node:stream";

import { Tertulia } from "../../../backend/node/src/index.js";
import { URL_OF_ROUTER } from "./stage.mjs";

export const chat = new Tertulia({ url: URL_OF_ROUTER, apiKey: process.env.TERTULIA_API_KEY });

export const CODE = `def greet(user, greeting="Hello", times=3):
    # Greet ${"the user again and ".repeat(8)}again
    print(user.name, greeting)`;

/** Higher than a window. It ends inside a code block. */
export const LONG_ANSWER = `${"A line of the answer.\n".repeat(60)}
# Your plan

- [x] Compare the **prices**
- [ ] Call \`greet\`

| Plan | Includes | Price |
|---|---|--:|
| Basic | One seat | 9.00 |
| Team | Ten seats, and support | 120.00 |

---
## Example
\`\`\`python
${CODE}`;

/** A stream that begins with these chunks. `write` adds one, and `end` the last. */
export function pipe(...chunks) {
  const stream = new PassThrough({ objectMode: true });
  for (const chunk of chunks) stream.write(chunk);
  return stream;
}

/** The chunks of a whole text, or of reasoning. */
export const prose = (delta, kind = "text") => [
  { type: `${kind}-start`, id: kind },
  { type: `${kind}-delta`, id: kind, delta },
  { type: `${kind}-end`, id: kind },
];
export const call = (toolName, input) => ({ type: "tool-input-available", toolCallId: toolName, toolName, input });
export const result = (toolCallId, output) => ({ type: "tool-output-available", toolCallId, output });
export const FINISH = { type: "finish" };

/** Answers as the webhook of the conversation's newest event would. */
export async function answer(agent, id, chunks, options) {
  const { events } = await agent.call("GET", `/v1/conversations/${id}/messages`);
  return chat.answer(events.at(-1), () => chunks, { as_user: agent.id, ...options });
}
