// What screens ask of the phone. Every hook here also works without a `TertuliaProvider`.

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
}

/** A function is absent without its native module. A picker that the user cancels resolves with no files. */
export interface Native {
  locale: string;
  pickPhotos?: (options?: { limit?: number }) => Promise<PickedFile[]>;
  takePhoto?: () => Promise<PickedFile[]>;
  pickFiles?: () => Promise<PickedFile[]>;
  openFile?: (file: { uri: string; name?: string; content_type?: string }) => Promise<void>;
  copyText?: (text: string) => Promise<void>;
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

export interface SessionActions {
  signOut: () => Promise<void>;
  onTap: (listener: (tap: NotificationTap) => void) => () => void;
  showChat: (conversationId: string) => () => void;
}

export const NO_PUSH: PushState = { status: "unavailable", enable: () => Promise.resolve() };

export const systemLocale = () => new Intl.DateTimeFormat().resolvedOptions().locale;

export const NativeContext = createContext<Native>({ locale: systemLocale() });
export const PushContext = createContext(NO_PUSH);
export const SessionContext = createContext<SessionActions | null>(null);

export const useNative = () => useContext(NativeContext);
export const usePush = () => useContext(PushContext);

/** Returns a function that signs out and removes the user's messages, files and notifications from the phone, offline too. */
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
