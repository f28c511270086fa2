// The default native modules, made from the libraries that are installed.

import { Linking, Platform } from "react-native";
import { browserFiles } from "tertulia-client/files";
import { expoSqlite } from "tertulia-client/sqlite";

import type { NativeModules, PhotoOptions } from "../modules";
import { saveInBrowser } from "./browser";
import { expoFiles } from "./files";
import { installed } from "./installed";
import { defineBackgroundTask, expoNotifications } from "./notifications";
import { pickers } from "./pickers";
import { TemporaryFiles } from "./temporary";

// The system can start the app for a silent push without rendering anything.
defineBackgroundTask(installed);

let temporary: TemporaryFiles | undefined;

export function defaultModules(storageName: string, photos?: PhotoOptions): NativeModules {
  const { application, clipboard, constants, crypto, fileSystem, image, localization, notifications, sqlite } =
    installed;
  temporary ??= fileSystem && new TemporaryFiles(fileSystem);
  const isWeb = Platform.OS === "web";
  return {
    ...pickers(installed, temporary, photos),
    openDatabase:
      sqlite &&
      (async (fileName) => {
        const database = await sqlite.openDatabaseAsync(fileName);
        const destroy = () => database.closeAsync().then(() => sqlite.deleteDatabaseAsync(fileName));
        return { driver: expoSqlite(database), destroy };
      }),
    fileStore: isWeb
      ? browserFiles(`${storageName}-files`)
      : fileSystem && expoFiles(fileSystem, `${storageName}-files`, temporary),
    notifications: notifications && expoNotifications(notifications, installed),
    watchNetwork,
    openFile: isWeb ? saveInBrowser : fileOpener(temporary),
    copyText: clipboard && (async (text) => void (await clipboard.setStringAsync(text))),
    locale: () => localization?.getLocales()[0]?.languageTag,
    random: crypto && ((bytes) => crypto.getRandomValues(bytes)),
    appVersion: constants?.default.expoConfig?.version ?? application?.nativeApplicationVersion ?? undefined,
    async clearCaches() {
      temporary?.clear();
      await Promise.all([image?.Image.clearDiskCache(), image?.Image.clearMemoryCache()]);
    },
  };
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

function fileOpener(temporary?: TemporaryFiles): NativeModules["openFile"] {
  const { sharing } = installed;
  if (!sharing || !temporary) return undefined;
  return async ({ uri, name, content_type }) => {
    if (/^https?:/i.test(uri)) return Linking.openURL(uri);
    await sharing.shareAsync(name ? await temporary.copyAs(uri, name) : uri, { mimeType: content_type });
  };
}
