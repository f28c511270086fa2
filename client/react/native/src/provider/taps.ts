// Notifications while no client is open: the app's own are still shown, and a tap on a chat's waits for the sign-in.

import { parseNotification } from "tertulia-client/push";

import type { Notifications } from "./modules";
import type { PushOptions } from "./props";
import { parseUnsent } from "./unsent";

/** How long a tap waits for the sign-in. After that, the user no longer expects the chat to open. */
const KEPT_MS = 30 * 60_000;

let kept: { data: unknown; title?: string; atMs: number } | undefined;

export const isTertulias = (data: unknown) => Boolean(parseNotification(data) ?? parseUnsent(data));

export function listenWithoutUser(notifications: Notifications, options: () => PushOptions) {
  return notifications.listen({
    received: (data) => !isTertulias(data) && (options().shouldShow?.(data) ?? true),
    tapped(data, title) {
      kept = isTertulias(data) ? { data, title, atMs: Date.now() } : undefined;
      return kept !== undefined;
    },
    tokenChanged() {},
  });
}

export function takeKeptTap() {
  const tap = kept;
  kept = undefined;
  return tap && Date.now() - tap.atMs < KEPT_MS ? tap : undefined;
}
