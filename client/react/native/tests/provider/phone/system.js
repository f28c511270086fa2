// Background time, background tasks and viewers, as their Swift and Kotlin sources behave.

import { Platform } from "react-native";

export function system(phone, defined) {
  let isRunning = false;

  const ownModule = {
    beginBackgroundTime: async (id) => void phone.awake.add(id),
    endBackgroundTime: async (id) => void phone.awake.delete(id),
    async preview(uri) {
      if (phone.hasViewer) phone.viewed = uri;
      return phone.hasViewer;
    },
  };

  const libraries = {
    expo: {
      isRunningInExpoGo: () => phone.isExpoGo,
      requireOptionalNativeModule: (name) => (name === "Tertulia" ? ownModule : (phone.modules[name] ?? null)),
    },
    "expo-background-task": {
      BackgroundTaskResult: { Success: 1 },
      BackgroundTaskStatus: { Available: 2 },
      getStatusAsync: async () => 2,
      registerTaskAsync: async (name) => void phone.tasks.add(name),
      async unregisterTaskAsync(name) {
        if (isRunning && Platform.OS === "ios") throw new Error("this task could no longer report its end");
        phone.tasks.delete(name);
      },
    },
    "expo-intent-launcher": {
      async startActivityAsync(action, intent) {
        if (!phone.hasViewer || action !== "android.intent.action.VIEW") throw new Error("No Activity found");
        phone.viewed = intent;
        return { resultCode: 0 };
      },
    },
    "expo-task-manager": { defineTask: (name, run) => defined.set(name, run) },
  };

  async function runTasks() {
    isRunning = true;
    for (const name of phone.tasks)
      await defined
        .get(name)({})
        .finally(() => (isRunning = false));
  }

  return { libraries, controls: { runTasks } };
}
