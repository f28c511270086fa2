// The optional peers that the app has. Metro lets a module be missing only if its `require` is directly inside a `try`.
// They load with this file: later, Metro would treat the error of a module without its native half as fatal.

/* eslint-disable @typescript-eslint/no-require-imports, no-empty */

import { Platform } from "react-native";

export interface Libraries {
  expo: typeof import("expo");
  application: typeof import("expo-application");
  audio: typeof import("expo-audio");
  backgroundTask: typeof import("expo-background-task");
  clipboard: typeof import("expo-clipboard");
  constants: typeof import("expo-constants");
  crypto: typeof import("expo-crypto");
  documentPicker: typeof import("expo-document-picker");
  fileSystem: typeof import("expo-file-system");
  image: typeof import("expo-image");
  imageManipulator: typeof import("expo-image-manipulator");
  imagePicker: typeof import("expo-image-picker");
  intentLauncher: typeof import("expo-intent-launcher");
  keepAwake: typeof import("expo-keep-awake");
  localization: typeof import("expo-localization");
  network: typeof import("expo-network");
  netInfo: typeof import("@react-native-community/netinfo");
  notifications: typeof import("expo-notifications");
  sharing: typeof import("expo-sharing");
  sqlite: typeof import("expo-sqlite");
  taskManager: typeof import("expo-task-manager");
  video: typeof import("expo-video");
}

export const installed: Partial<Libraries> = {};

const isPhone = Platform.OS !== "web";

/** Expo Go has notifications only on iOS, and only for a project that Expo knows. */
function hasPush() {
  if (!installed.expo?.isRunningInExpoGo()) return isPhone;
  const constants = installed.constants?.default;
  return (
    Platform.OS === "ios" && Boolean(constants?.easConfig?.projectId ?? constants?.expoConfig?.extra?.eas?.projectId)
  );
}

try {
  installed.expo = require("expo");
} catch {}
try {
  installed.application = require("expo-application");
} catch {}
try {
  installed.audio = require("expo-audio");
} catch {}
try {
  installed.clipboard = require("expo-clipboard");
} catch {}
try {
  installed.constants = require("expo-constants");
} catch {}
try {
  installed.crypto = require("expo-crypto");
} catch {}
try {
  installed.documentPicker = require("expo-document-picker");
} catch {}
try {
  if (isPhone) installed.fileSystem = require("expo-file-system");
} catch {}
try {
  installed.image = require("expo-image");
} catch {}
try {
  installed.imageManipulator = require("expo-image-manipulator");
} catch {}
try {
  installed.imagePicker = require("expo-image-picker");
} catch {}
try {
  if (Platform.OS === "android") installed.intentLauncher = require("expo-intent-launcher");
} catch {}
try {
  installed.keepAwake = require("expo-keep-awake");
} catch {}
try {
  installed.localization = require("expo-localization");
} catch {}
try {
  installed.network = require("expo-network");
} catch {}
try {
  if (!installed.network) installed.netInfo = require("@react-native-community/netinfo");
} catch {}
try {
  if (hasPush()) installed.notifications = require("expo-notifications");
} catch {}
try {
  if (isPhone) installed.sharing = require("expo-sharing");
} catch {}
try {
  installed.sqlite = require("expo-sqlite");
} catch {}
try {
  if (isPhone && !installed.expo?.isRunningInExpoGo()) installed.taskManager = require("expo-task-manager");
} catch {}
try {
  if (installed.taskManager) installed.backgroundTask = require("expo-background-task");
} catch {}
try {
  installed.video = require("expo-video");
} catch {}
