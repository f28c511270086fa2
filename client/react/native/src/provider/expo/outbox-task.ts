// The task that sends the outbox, on expo-background-task. It is registered only while something waits.

import { Platform } from "react-native";

import type { Libraries } from "./installed";

const TASK = "tertulia-outbox";
/** The shortest interval that Expo documents. Both systems also wait for a network. */
const INTERVAL_MINUTES = 15;

export function expoOutboxTask(library: Libraries["backgroundTask"], taskManager: Libraries["taskManager"]) {
  let isNeeded = true;
  let isRunning = false;

  async function apply() {
    // Unregistering a running task cancels it on Android, and on iOS keeps it from reporting its end.
    if (isRunning) return;
    if (!isNeeded) return library.unregisterTaskAsync(TASK);
    if ((await library.getStatusAsync()) !== library.BackgroundTaskStatus.Available) return;
    await library.registerTaskAsync(TASK, { minimumInterval: INTERVAL_MINUTES });
  }

  return {
    schedule(needed: boolean) {
      isNeeded = needed;
      return apply();
    },

    /** `send` resolves with whether there was a user to send for. */
    define(send: () => Promise<boolean>) {
      taskManager.defineTask(TASK, async () => {
        isRunning = true;
        try {
          if (!(await send())) isNeeded = false;
        } finally {
          isRunning = false;
        }
        // Android stops timers when the task ends.
        if (Platform.OS === "android") await apply();
        else setTimeout(() => void apply().catch(console.warn));
        return library.BackgroundTaskResult.Success;
      });
    },
  };
}
