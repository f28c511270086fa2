// Sends the outbox when the system wakes the app, which Android does without rendering anything.

import { Platform } from "react-native";

import { inTurn, mountedAccount, untilMounted } from "./account";
import { outboxTask } from "./expo";
import type { BackgroundAccount } from "./props";
import { Session } from "./session";

/** iOS renders an app that it starts for a task, but the task can come first. */
const MOUNT_WAIT_MS = 5000;

type Loader = () => Promise<BackgroundAccount | null> | BackgroundAccount | null;

let loadAccount: Loader | undefined;

/**
 * Lets the background task send while no provider is mounted. Call it outside of any component. `load` reads the app's
 * own sign-in, and returns `null` if there is none: Tertulia stores no token.
 */
export function defineBackgroundAccount(load: Loader): void {
  loadAccount = load;
}

/** What the background task does. Resolves with whether there was a user to send for. */
export async function sendOutbox(): Promise<boolean> {
  const account = mountedAccount() ? null : await loadAccount?.();
  if (account) await inTurn(() => sendWithoutProvider(account));
  else if (Platform.OS === "ios") await waitForProvider();
  await mountedAccount()?.flush();
  return Boolean(account ?? mountedAccount());
}

/** Sends with a temporary session. It yields to a provider that mounts, because both need the same storage. */
async function sendWithoutProvider(account: BackgroundAccount) {
  if (mountedAccount()) return;
  const session = await Session.open(() => account);
  try {
    await Promise.race([session.flush(), untilMounted()]);
  } finally {
    await session.close();
  }
}

function waitForProvider() {
  return new Promise<void>((resolve) => {
    const timer = setTimeout(resolve, MOUNT_WAIT_MS);
    void untilMounted().then(() => (clearTimeout(timer), resolve()));
  });
}

outboxTask?.define(sendOutbox);
