// Compiled by types.test.mjs, never run.

import type { HookRequest, ProfileWebhook } from "tertulia-backend";
import { NotFoundError, Tertulia, TokenSigner, WebhookVerifier, type Event } from "tertulia-backend";

export async function use(chat: Tertulia, tokens: TokenSigner, webhooks: WebhookVerifier): Promise<string | null> {
  const sent: Event = await chat.send({ to: 42, content: await tokens.sign(42n), mentions: [42, "ana"] });
  // @ts-expect-error A message has one recipient.
  await chat.send({ to: 42, conversation_id: sent.conversation_id });
  // @ts-expect-error There is no such role.
  await chat.setRole(sent.conversation_id, 42, "king");
  try {
    for await (const member of chat.members(sent.conversation_id)) return member.user_id;
  } catch (error) {
    if (error instanceof NotFoundError) return error.traceId ?? error.code;
  }
  const webhook = webhooks.verify(new Uint8Array(), { "webhook-id": "id" });
  if (webhook.type === "message.created") return webhook.data.conversation_id;
  return webhook.type === "user.first_seen" ? webhook.data.name : null;
}

type ConversationWebhook = import("tertulia-backend").ConversationWebhook;

export function unread(webhooks: WebhookVerifier): number | string {
  const webhook = webhooks.verify<ConversationWebhook>("", {});
  if (webhook.type === "message.deleted") return webhook.data.message_id;
  return webhook.type === "message.unread" ? webhook.data.unread : webhook.data.seq;
}

export async function teams(chat: Tertulia, webhooks: WebhookVerifier): Promise<string | undefined> {
  await chat.updateUser(42, { team: 7, app_data: { verified: true } });
  const { conversation_id } = await chat.createGroup("General", [], { settings: { team: "7", app_owned: true } });
  const { id } = await chat.send({ conversation_id, content: "Rules", locked: true });
  await chat.editMessage(conversation_id, id, { content: "New rules", locked: true });
  for await (const { type, data } of chat.exportTeam(7)) {
    if (type === "file") await chat.attachmentLink(data.conversation_id, data.seq, data.index);
  }
  // @ts-expect-error The team is required.
  await chat.eraseTeam(undefined);
  const check = webhooks.verify<HookRequest>("", {});
  return check.type === "profile.check" ? check.data.avatar_url : webhooks.verify<ProfileWebhook>("", {}).team;
}
