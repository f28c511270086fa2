// Defines the background task, even where Metro defers other imports to their first use.
import "./expo";

export {
  NativeContext,
  NativeError,
  useNative,
  useNotificationTap,
  usePush,
  useSignOut,
  useVisibleChat,
} from "./context";
export type { Native, NotificationTap, PickedFile, PushState } from "./context";
export { DevSignIn, type DevAccount } from "./dev-sign-in";
export type {
  Database,
  ModuleOverrides,
  NativeModules,
  NotificationListeners,
  Notifications,
  PhotoOptions,
  PresentedNotification,
} from "./modules";
export type { PushOptions, StorageOptions, TertuliaProviderProps } from "./props";
export { TertuliaProvider } from "./provider";
export { handleBackgroundPush } from "./tray";
