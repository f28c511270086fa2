// The notifications that the system shows. Nothing here needs a client, so it also runs in a background task.

import { parseNotification, withdraws, type PushData } from "tertulia-client/push";

import type { Notifications } from "./modules";

/** Dismisses the matching notifications. For one that Android drew itself, `matches` gets only the conversation. */
export async function dismissWhere(notifications: Notifications, matches: (shown: PushData) => boolean) {
  for (const { id, data, tag } of (await notifications.presented?.()) ?? []) {
    const shown: PushData | null = parseNotification(data) ?? (tag ? { type: "message", conversationId: tag } : null);
    if (shown && matches(shown)) await notifications.dismiss?.(id);
  }
}

/** Applies a silent push that withdraws notifications. Resolves with whether `data` was one. */
export async function handleBackgroundPush(notifications: Notifications, data: unknown): Promise<boolean> {
  const withdrawal = parseNotification(data);
  if (withdrawal?.type !== "withdraw") return false;
  await dismissWhere(notifications, (shown) =>
    shown.eventId ? withdraws(withdrawal, shown) : shown.conversationId === withdrawal.conversationId,
  );
  if (withdrawal.badge !== undefined) await notifications.setBadge?.(withdrawal.badge);
  return true;
}
