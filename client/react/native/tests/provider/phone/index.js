// A phone for jest-expo: fakes of the native modules, over real SQLite, files and sockets. Import it before the provider.

import { afterAll, beforeEach, jest } from "@jest/globals";
import { configure } from "@testing-library/react-native";
import { randomBytes } from "node:crypto";
import fs from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { AppState, Platform } from "react-native";

import Database from "../../../../../../tests/sqlite/index.cjs";
import expoCrypto from "../../../../encryption/tests/native/expo-crypto.cjs";
import { fileSystem } from "./file-system";
import { media } from "./media";
import { notifications, subscribe } from "./notifications";
import { system } from "./system";

configure({ asyncUtilTimeout: 30_000 });

const root = fs.mkdtempSync(path.join(tmpdir(), "tertulia-phone-"));
const [appStates, networks, sockets] = [new Set(), new Set(), new Set()];

export { PLACEHOLDER } from "./media";

export const phone = {
  root,
  secrets: new Map(),
  /** Native modules besides the kit's own, by name. */
  modules: {},
  setAppState(state) {
    AppState.currentState = state;
    for (const listener of appStates) listener(state);
  },
  setOnline(isConnected) {
    phone.isOnline = isConnected;
    if (!isConnected) for (const socket of sockets) socket.terminate();
    for (const listener of networks) listener({ isConnected });
  },
  /** The files whose bytes contain `text`. */
  filesWith: (text) =>
    fs.readdirSync(root, { recursive: true }).filter((name) => {
      const file = path.join(root, name);
      return fs.statSync(file).isFile() && fs.readFileSync(file).includes(text);
    }),
};

beforeEach(() => {
  Object.assign(phone, { isOnline: true, isExpoGo: false, language: "en-US", photos: [], shared: null });
  Object.assign(phone, { permission: "undetermined", answer: "granted", prompts: 0, channels: {} });
  Object.assign(phone, { token: randomBytes(32).toString("hex"), tray: [], badge: null, lastResponse: null });
  Object.assign(phone, { scheduled: new Map(), awake: new Set(), tasks: new Set(), viewed: null, hasViewer: true });
  Object.assign(phone, { calendar: { uses24hourClock: false, timeZone: "Europe/Madrid" }, mayUseCamera: false });
  Object.assign(phone, { imageCache: [], whilePicking: null, beforeUpload: null, isDiskFull: false });
  AppState.currentState = "active";
  Platform.OS = "ios";
});
afterAll(() => fs.rmSync(root, { recursive: true }));

AppState.addEventListener = (_, listener) => subscribe(appStates, listener);
Object.defineProperty(Platform, "Version", { value: 35 });

/** The real network, for all clients except the phone. */
export const network = { fetch: globalThis.fetch, WebSocket: globalThis.WebSocket };
globalThis.fetch = (...request) =>
  phone.isOnline ? network.fetch(...request) : Promise.reject(new TypeError("Network request failed"));
globalThis.WebSocket = function (url, protocols) {
  if (!phone.isOnline) {
    const dead = { send() {}, close() {} };
    setTimeout(() => dead.onclose?.({ code: 1006 }));
    return dead;
  }
  const socket = new network.WebSocket(url, protocols).on("error", () => {});
  sockets.add(socket);
  return socket;
};

async function openDatabaseAsync(name, _, folder = root) {
  const database = new Database(path.join(folder, name));
  const run = async (sql, values = []) => {
    const statement = database.prepare(sql);
    return statement.reader ? statement.all(...values) : (statement.run(...values), []);
  };
  return { getAllAsync: run, runAsync: run, closeAsync: async () => database.close() };
}

const tasks = new Map();
const [push, os] = [notifications(phone, tasks), system(phone, tasks)];
Object.assign(phone, push.controls, os.controls);

const libraries = {
  ...media(phone),
  ...os.libraries,
  "expo-application": { getIosPushNotificationServiceEnvironmentAsync: async () => "production" },
  "expo-constants": { default: { expoConfig: { version: "4.2.0-beta", extra: { eas: { projectId: "project" } } } } },
  "expo-crypto": expoCrypto,
  "expo-document-picker": {
    /** As in Expo Go on Android, where the project cannot read the picker's own copy. */
    async getDocumentAsync({ copyToCacheDirectory }) {
      const uri = copyToCacheDirectory ? `file://${root}/unreadable` : `content://documents${root}/${phone.document}`;
      return { assets: [{ uri, name: phone.document }] };
    },
  },
  "expo-file-system": fileSystem(root, phone),
  "expo-localization": { getLocales: () => [{ languageTag: phone.language }], getCalendars: () => [phone.calendar] },
  "expo-network": { addNetworkStateListener: (listener) => subscribe(networks, listener) },
  "expo-notifications": push.library,
  "expo-sharing": {
    /** From SDK 58 on, iOS appends the type's usual extension to a name that has another. */
    async shareAsync(uri, { mimeType }) {
      const usual = Platform.OS === "ios" && { "image/jpeg": ".jpeg", "text/plain": ".txt" }[mimeType];
      phone.shared = path.relative(root, fileURLToPath(uri)) + (usual && !uri.endsWith(usual) ? usual : "");
    },
  },
  "expo-secure-store": {
    AFTER_FIRST_UNLOCK_THIS_DEVICE_ONLY: "this device",
    getItemAsync: async (name) => phone.secrets.get(name)?.value ?? null,
    async setItemAsync(name, value, options) {
      if (!/^[\w.-]+$/.test(name)) throw new Error("Invalid key provided to SecureStore");
      phone.secrets.set(name, { value, ...options });
    },
    deleteItemAsync: async (name) => void phone.secrets.delete(name),
  },
  "expo-sqlite": {
    defaultDatabaseDirectory: root,
    openDatabaseAsync,
    deleteDatabaseAsync: async (name, folder = root) => fs.rmSync(path.join(folder, name)),
  },
};
for (const [name, library] of Object.entries(libraries)) jest.doMock(name, () => library);
