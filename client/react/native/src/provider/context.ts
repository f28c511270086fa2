// The hooks through which screens use the phone. All of them also work without a `TertuliaProvider`.

import { createContext, useCallback, useContext, useEffect, useRef } from "react";
import { useClient } from "tertulia-react";

/** A file that `client.send` takes. */
export interface PickedFile {
  source: unknown;
  /** For a preview. */
  uri: string;
  name: string;
  content_type: string;
  size?: number;
  width?: number;
  height?: number;
  placeholder?: string;
  duration_ms?: number;
  /** For a voice message: base64 of up to 64 levels. */
  waveform?: string;
  /** For a video: its first frame. */
  thumbnail?: PickedFile;
}

/** A file on the device, with the name and the type that its sender gave it. */
export interface LocalFile {
  uri: string;
  name?: string;
  content_type?: string;
}

/** A function is absent without its native module. A picker that the user cancels resolves with no files. */
export interface Native {
  locale: string;
  /** The phone's setting, if it is known. */
  uses24HourClock?: boolean;
  timeZone?: string;
  pickPhotos?: (options?: { limit?: number }) => Promise<PickedFile[]>;
  takePhoto?: () => Promise<PickedFile[]>;
  pickFiles?: () => Promise<PickedFile[]>;
  /** Photos and videos. */
  pickMedia?: (options?: { limit?: number }) => Promise<PickedFile[]>;
  recordVideo?: () => Promise<PickedFile[]>;
  /** Moves a recording into the temporary folder, where it is removed with its message. Resolves with its new URI. */
  adoptFile?: (uri: string) => Promise<string>;
  /** Opens a viewer, or the share sheet if there is none. */
  openFile?: (file: LocalFile) => Promise<void>;
  shareFile?: (file: LocalFile) => Promise<void>;
  copyText?: (text: string) => Promise<void>;
  /** A short vibration. */
  vibrate?: () => void;
  /** Runs a picker or a permission prompt. Android pauses the app for it, which would otherwise disconnect the client. */
  keepConnected?: <T>(work: () => Promise<T>) => Promise<T>;
}

export class NativeError extends Error {
  override name = "NativeError";
  readonly code: "permission_denied" | "unreadable_photo";

  constructor(code: NativeError["code"], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export interface PushState {
  status: "unavailable" | "undetermined" | "denied" | "registering" | "registered" | "failed";
  error?: Error;
  /** Asks for permission, or opens the app's settings if the system no longer asks. */
  enable: () => Promise<void>;
}

export interface NotificationTap {
  conversationId: string;
  eventId?: string;
  /** Known only if the notification carries its event. */
  threadId?: string;
}

export interface ChatStatus {
  state: "signed_out" | "opening" | "ready" | "failed";
  /** Why the storage could not be opened or wiped. */
  error?: Error;
  retry?: () => void;
}

export interface SessionActions {
  signOut: () => Promise<void>;
  onTap: (listener: (tap: NotificationTap) => void) => () => void;
  showChat: (conversationId: string) => () => void;
}

export const NO_PUSH: PushState = { status: "unavailable", enable: () => Promise.resolve() };

export const systemLocale = () => new Intl.DateTimeFormat().resolvedOptions().locale;

export const NativeContext = createContext<Native>({ locale: systemLocale() });
export const PushContext = createContext(NO_PUSH);
export const StatusContext = createContext<ChatStatus>({ state: "ready" });
export const SessionContext = createContext<SessionActions | null>(null);

export const useNative = () => useContext(NativeContext);
/** Always `ready`, unless the provider is `embedded`. */
export const useChatStatus = () => useContext(StatusContext);
export const usePush = () => useContext(PushContext);

/**
 * Returns a function that signs out and removes the user's messages, files and notifications from the phone, offline too.
 * For a guest, it applies to the phone's last user.
 */
export function useSignOut(): () => Promise<void> {
  const client = useClient();
  const session = useContext(SessionContext);
  return useCallback(async () => {
    await (session ? session.signOut() : client.signOutAndWipe());
  }, [client, session]);
}

/** Calls `listener` when the user taps a message's notification. The tap that started the app waits for the first listener. */
export function useNotificationTap(listener: (tap: NotificationTap) => void): void {
  const session = useContext(SessionContext);
  const latest = useRef(listener);
  useEffect(() => {
    latest.current = listener;
  });
  useEffect(() => session?.onTap((tap) => latest.current(tap)), [session]);
}

/** Marks a conversation as on screen: its notifications are removed, and new ones are not shown. */
export function useVisibleChat(conversationId: string | null): void {
  const session = useContext(SessionContext);
  useEffect(() => (conversationId ? session?.showChat(conversationId) : undefined), [session, conversationId]);
}
