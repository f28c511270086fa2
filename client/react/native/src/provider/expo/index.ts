// The default native modules, made from the libraries that are installed.

import { PermissionsAndroid, Platform, Vibration } from "react-native";
import { browserFiles } from "tertulia-client/files";
import { expoSqlite } from "tertulia-client/sqlite";

import type { NativeModules, PhotoOptions } from "../modules";
import { expoFiles } from "./files";
import { installed } from "./installed";
import { keepAwake } from "./native-module";
import { defineBackgroundTask, expoNotifications } from "./notifications";
import { expoOutboxTask } from "./outbox-task";
import { pickers } from "./pickers";
import { warnOfUntestedSdk } from "./sdk";
import { TemporaryFiles } from "./temporary";
import { viewers } from "./viewers";

const VIBRATION_MS = 40;

warnOfUntestedSdk();

// The system can start the app for a silent push without rendering anything.
defineBackgroundTask(installed);

export const outboxTask =
  installed.backgroundTask && installed.taskManager && expoOutboxTask(installed.backgroundTask, installed.taskManager);

export const defaultSettings: NativeModules = {
  locale: () => installed.localization?.getLocales()[0]?.languageTag,
  clock() {
    const calendar = installed.localization?.getCalendars()[0];
    return { uses24HourClock: calendar?.uses24hourClock ?? undefined, timeZone: calendar?.timeZone ?? undefined };
  },
};

let temporary: TemporaryFiles | undefined;

export function defaultModules(storageName: string, photos?: PhotoOptions): NativeModules {
  const { application, clipboard, constants, crypto, fileSystem, image, notifications, sqlite } = installed;
  temporary ??= fileSystem && new TemporaryFiles(fileSystem);
  const isWeb = Platform.OS === "web";
  return {
    ...defaultSettings,
    ...pickers(installed, temporary, photos),
    ...viewers(installed, temporary),
    adoptFile: async (uri) => (await temporary?.adopt(uri)) ?? uri,
    openDatabase:
      sqlite &&
      (async (fileName) => {
        const database = await sqlite.openDatabaseAsync(fileName).catch(explainOtherTab);
        const destroy = () => database.closeAsync().then(() => sqlite.deleteDatabaseAsync(fileName));
        return { driver: expoSqlite(database), destroy };
      }),
    fileStore: isWeb
      ? browserFiles(`${storageName}-files`)
      : fileSystem && expoFiles(fileSystem, `${storageName}-files`, temporary),
    notifications: notifications && expoNotifications(notifications, installed),
    watchNetwork,
    keepAwake,
    scheduleOutboxTask: outboxTask?.schedule,
    vibrate: isWeb ? undefined : () => void vibrate().catch(console.warn),
    copyText: clipboard && (async (text) => void (await clipboard.setStringAsync(text))),
    random: crypto && ((bytes) => crypto.getRandomValues(bytes)),
    appVersion: constants?.default.expoConfig?.version ?? application?.nativeApplicationVersion ?? undefined,
    async clearCaches() {
      temporary?.clear();
      await Promise.all([image?.Image.clearDiskCache(), image?.Image.clearMemoryCache()]);
    },
  };
}

/** On the web, one tab holds the database's files. A tab that has failed to get them cannot try again. */
function explainOtherTab(cause: unknown): never {
  if (!/NoModificationAllowedError|Access Handle|Invalid VFS state/.test(String(cause))) throw cause;
  throw Object.assign(new Error("the database is open in another tab", { cause }), { code: "other_tab" });
}

/** Ignores whether the internet is reachable: the cluster may be in the local network. */
function watchNetwork(listener: (isConnected: boolean) => void) {
  let last: string | undefined;
  const changed = (state: { type?: string; isConnected?: boolean | null; isInternetReachable?: boolean | null }) => {
    // Android also reports each change of signal strength, which would cost a ping or reset the backoff.
    const now = [state.type, state.isConnected, state.isInternetReachable].join();
    if (now === last && Platform.OS === "android") return;
    last = now;
    listener(state.isConnected !== false);
  };
  if (installed.netInfo) return installed.netInfo.addEventListener(changed);
  const subscription = installed.network?.addNetworkStateListener(changed);
  return () => subscription?.remove();
}

async function vibrate() {
  // Android crashes an app that vibrates without having declared it.
  if (Platform.OS === "android" && !(await PermissionsAndroid.check("android.permission.VIBRATE" as never))) return;
  Vibration.vibrate(VIBRATION_MS);
}
