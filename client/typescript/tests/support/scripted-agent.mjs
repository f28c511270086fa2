// An agent's answers on the scripted server, for the tests of views and screens.

export const says = (delta, id = "t") => [
  { type: "text-start", id },
  { type: "text-delta", id, delta },
];
export const calls = (toolName, input) => ({ type: "tool-input-available", toolCallId: toolName, toolName, input });
export const returns = (toolCallId, output) => ({ type: "tool-output-available", toolCallId, output });
export const asksApproval = (toolCallId) => ({ type: "tool-approval-request", toolCallId, approvalId: "a" });
export const waitingFor = (approver, more) => ({
  status: "waiting",
  approvals: [{ id: "a", approvers: [approver], expires_at_ms: Date.now() + 600_000, ...more }],
});

const textOf = (chunks) => chunks.map((it) => (it.type === "text-delta" ? it.delta : "")).join("");
const linesOf = (chunks) => chunks.map((it) => `${JSON.stringify(it)}\n`).join("");

/** `stream` and `store` take all chunks of a message so far, and fields of its `answer`. */
export function scriptedAgent(server, sender_id, { id, conversation_id, created_at_ms: asked_at_ms }) {
  const conversation = server.conversation(conversation_id);
  const common = (index) => ({ temp_id: `${id}-${index}`, markdown: true });
  return {
    stream(chunks, { index = 0, after } = {}) {
      const answer = { question_id: id, index, after, asked_at_ms, parts_offset: 0, parts: linesOf(chunks) };
      const delta = { ...common(index), conversation_id, sender_id, answer, offset: 0, text: textOf(chunks) };
      for (const user of conversation.members) server.push(user, "stream:delta", { ...delta, expires_in_ms: 600_000 });
    },
    store(chunks, { index = 0, ...more } = {}, fields = {}) {
      const answer = { index, asked_at_ms, status: "done", ...more };
      const content = { content: textOf(chunks) || undefined, parts: linesOf(chunks) };
      return server.commit(conversation, sender_id, { ...common(index), ...content, reply_to: id, answer, ...fields });
    },
  };
}
