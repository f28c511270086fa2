import type { ReactNode } from "react";
import type { ClientOptions } from "tertulia-client";
import type { SqliteOptions } from "tertulia-client/sqlite";

import type { ModuleOverrides, PhotoOptions, PushProvider } from "./modules";

export interface PushOptions {
  /** By default `apns` on iOS, `fcm` on Android, and `expo` in Expo Go. */
  provider?: PushProvider;
  /** The name of the app's credentials in the cluster. */
  app?: string;
  /** Whether the APNs token is for the sandbox. Detected by default. */
  sandbox?: boolean;
  /** With `false`, the system's prompt waits for `usePush().enable()`. */
  ask?: boolean;
  /** With `false`, notifications do not carry their message. */
  events?: boolean;
  /** With `false`, the device gets no silent pushes. */
  withdraw?: boolean;
  /** The name of the Android channel in the system's settings. */
  channelName?: string;
  /** Decides about notifications that arrive while the app is in front, the app's own too. */
  shouldShow?: (data: unknown) => boolean;
}

export interface StorageOptions extends SqliteOptions {
  /** Of the database and the folder; `tertulia` by default. Use one for each cluster. */
  name?: string;
  maxFileBytes?: number;
}

export interface TertuliaProviderProps {
  url: string;
  userId: string | number;
  /** A function is called again when its token expires or is refused. */
  token: string | ClientOptions["token"];
  push?: PushOptions | false;
  photos?: PhotoOptions;
  storage?: StorageOptions;
  /** A BCP 47 tag for screens and notifications; the phone's by default. */
  locale?: string;
  modules?: ModuleOverrides;
  /** Passed to `Client.open`, over what the provider chooses. */
  options?: Partial<Omit<ClientOptions, "url" | "userId" | "token">>;
  /** Shown while the storage opens, and after a sign-out. */
  fallback?: ReactNode;
  /** Shown if the storage cannot be opened or wiped. */
  renderError?: (error: Error, retry: () => void) => ReactNode;
  /** Gets failures of the storage and of notifications; `console.warn` by default. */
  onError?: (error: Error) => void;
  onSignedOut?: () => void;
  children?: ReactNode;
}
