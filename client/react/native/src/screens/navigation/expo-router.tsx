// `tertulia-react-native/expo-router`: the chat's routes, below `/chat`.

import { router, useIsFocused, useLocalSearchParams, type Href } from "expo-router";

import { ChatScreen } from "./ChatScreen";
import { chatPath, chatPlace, type ChatPlace } from "./places";

const push = (place: ChatPlace) => router.push(chatPath(place) as Href);
const replace = (place: ChatPlace) => router.replace(chatPath(place) as Href);
/** A link can start the app at a chat, with no screen to go back to. */
const back = () => (router.canGoBack() ? router.back() : router.replace("/" as Href));

/** Navigates to a conversation. Pass it to `ScreensProvider` as `onOpenChat`. */
export const openChat = (conversationId: string, threadId?: string) => push(chatPlace(conversationId, threadId));

/** The default export of `app/chat/[...path].tsx`. */
export function ChatRoute() {
  const { path = [] } = useLocalSearchParams<{ path?: string[] }>();
  const [id, view, messageId, seq] = [path].flat();
  const place = { id, view, messageId, seq };
  return <ChatScreen place={place} focused={useIsFocused()} onBack={back} onPush={push} onReplace={replace} />;
}

/** The list of conversations, for a tab. */
export function ChatListRoute() {
  return <ChatScreen place={{}} focused={useIsFocused()} onPush={push} onReplace={replace} />;
}
