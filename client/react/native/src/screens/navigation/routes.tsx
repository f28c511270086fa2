// `tertulia-react-native/routes`: the chat as one route of an app's own navigator.

import { useCallback, useSyncExternalStore } from "react";

import { ChatScreen } from "./ChatScreen";
import type { ChatPlace } from "./places";

export { ChatScreen, type ChatScreenProps } from "./ChatScreen";
export { chatPath, chatPlace, type ChatPlace } from "./places";

/** The path of `ChatRoute`, for React Navigation's `linking`. */
export const chatLinking = "chat/:id?/:view?/:messageId?/:seq?";

/** The props of a React Navigation stack screen that `ChatRoute` uses. */
export interface ChatRouteProps {
  route: { name: string; params?: object };
  navigation: {
    addListener(event: "focus" | "blur", listener: () => void): () => void;
    isFocused(): boolean;
    canGoBack(): boolean;
    goBack(): void;
    dispatch(action: { type: string; payload: object }): void;
  };
}

/** All of the chat as one screen of a React Navigation stack. Its params are a `ChatPlace`. */
export function ChatRoute({ route: { name, params = {} }, navigation }: ChatRouteProps) {
  const subscribe = useCallback(
    (changed: () => void) => {
      const stops = [navigation.addListener("focus", changed), navigation.addListener("blur", changed)];
      return () => stops.forEach((stop) => stop());
    },
    [navigation],
  );
  const focused = useSyncExternalStore(subscribe, () => navigation.isFocused());
  const go = (type: string) => (place: ChatPlace) => navigation.dispatch({ type, payload: { name, params: place } });
  const place: ChatPlace = params;
  // A link can start the app at a chat, with no screen to go back to.
  const onBack = navigation.canGoBack() ? () => navigation.goBack() : place.id ? () => go("REPLACE")({}) : undefined;
  return <ChatScreen place={place} focused={focused} onBack={onBack} onPush={go("PUSH")} onReplace={go("REPLACE")} />;
}
