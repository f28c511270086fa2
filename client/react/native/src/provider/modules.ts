// What the provider needs of the platform. `expo/` implements it; an app can replace each part.

import type { FileStore } from "tertulia-client/files";
import type { SqliteDriver } from "tertulia-client/sqlite";

import type { Native } from "./context";

export type Unsubscribe = () => void;

/** The id of the Android channel, which the cluster names in its notifications. */
export const CHANNEL = "messages";

export interface Database {
  driver: SqliteDriver;
  /** Closes the database and deletes its file. Called if it is corrupt. */
  destroy: () => unknown;
}

export type Permission = "granted" | "undetermined" | "denied";
export type PushProvider = "apns" | "fcm" | "expo" | "webhook";

export interface PresentedNotification {
  id: string;
  data: unknown;
  title?: string;
  /** The conversation's id. For a notification that the system drew, Android reveals nothing else. */
  tag?: string;
}

export interface LocalNotification {
  /** A notification with the same id is replaced. */
  id: string;
  title: string;
  body: string;
  data: Record<string, string>;
  afterMs: number;
}

export interface NotificationListeners {
  /** A notification has arrived while the app is in front. Returns whether to show it. */
  received: (data: unknown) => boolean;
  /** Also called for the tap that started the app. Returns whether the notification was Tertulia's. */
  tapped: (data: unknown, title?: string) => boolean;
  tokenChanged: () => void;
}

export interface Notifications {
  /** With `ask`, shows the system's prompt if it may be shown. */
  permission: (options: { ask: boolean }) => Promise<Permission>;
  /** On Android, `draws` says whether the library shows data messages as notifications. */
  token: (
    provider?: PushProvider,
  ) => Promise<{ token: string; provider: PushProvider; sandbox?: boolean; draws?: boolean }>;
  listen: (listeners: NotificationListeners) => Unsubscribe;
  invalidateToken?: () => Promise<unknown>;
  createChannel?: (id: string, name: string) => Promise<unknown>;
  presented?: () => Promise<PresentedNotification[]>;
  dismiss?: (id: string) => Promise<unknown>;
  /** Schedules a notification, which the system shows even if the app has ended by then. */
  schedule?: (notification: LocalNotification) => Promise<unknown>;
  /** Removes a local notification, whether it is still scheduled or shown. */
  cancel?: (id: string) => Promise<unknown>;
  setBadge?: (count: number) => Promise<unknown>;
  /** Makes silent pushes reach `handleBackgroundPush`. Resolves with whether they will. */
  listenInBackground?: () => Promise<boolean>;
}

export interface NativeModules extends Omit<Native, "locale" | "uses24HourClock" | "timeZone" | "keepConnected"> {
  openDatabase?: (fileName: string) => Promise<Database>;
  fileStore?: FileStore;
  watchNetwork?: (listener: (isConnected: boolean) => void) => Unsubscribe;
  notifications?: Notifications;
  locale?: () => string | undefined;
  clock?: () => Pick<Native, "uses24HourClock" | "timeZone">;
  /** Asks the system not to suspend the app until the returned function is called, which is safe to call twice. */
  keepAwake?: () => Unsubscribe;
  /** Starts or ends a recurring background task that calls `sendOutbox`. */
  scheduleOutboxTask?: (isNeeded: boolean) => Promise<unknown>;
  random?: (bytes: Uint8Array) => unknown;
  appVersion?: string;
  /** Removes temporary copies and cached images at a sign-out. */
  clearCaches?: () => Promise<unknown>;
}

/** `null` turns a part off. */
export type ModuleOverrides = { [Name in keyof NativeModules]?: NativeModules[Name] | null };

export interface PhotoOptions {
  /** The longer side in pixels; 2048 by default. */
  maxSide?: number;
  /** JPEG quality from 0 to 1; 0.8 by default. */
  quality?: number;
}

export function overridden(modules: NativeModules, overrides: ModuleOverrides = {}): NativeModules {
  const given = Object.entries(overrides).filter(([, value]) => value !== undefined);
  return {
    ...modules,
    // If the app overrides one of these functions, the built-in one must not stay reachable through a related function.
    ...(overrides.pickPhotos !== undefined && { pickMedia: undefined }),
    ...(overrides.takePhoto !== undefined && { recordVideo: undefined }),
    ...(overrides.openFile !== undefined && { shareFile: overrides.openFile ?? undefined }),
    ...Object.fromEntries(given.map(([name, value]) => [name, value ?? undefined])),
  };
}
