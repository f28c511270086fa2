import { useImperativeHandle, useState, type ReactNode, type Ref } from "react";
import { Animated, Keyboard, Platform, StatusBar, View } from "react-native";
import { useClientEvent, useClientValue } from "tertulia-react";

import { useNotificationTap } from "../../provider/context";
import { Chat, type MessagePlace } from "../chat/Chat";
import { Thread } from "../chat/Thread";
import { GroupDetails } from "../details/GroupDetails";
import { Settings } from "../details/Settings";
import { ConversationList } from "../list/ConversationList";
import { NewConversation } from "../list/NewConversation";
import { Search } from "../list/Search";
import { ScreensProvider, type ScreensOptions } from "../ScreensProvider";
import { layout, useTheme } from "../style/theme";
import { Swipe, useEntrance } from "../ui/motion";
import { covered, useBackButton, useOverlay } from "../ui/overlay";
import { Boundary } from "../ui/states";
import { Stopped, type StoppedProps } from "./Stopped";

type Route =
  | { name: "list" | "archive" | "new" | "settings" }
  | { name: "search"; id?: string }
  | { name: "chat"; id: string; at?: MessagePlace }
  | { name: "thread"; id: string; messageId: string }
  | { name: "details"; id: string };

const LIST: Route = { name: "list" };

export interface MessengerHandle {
  open: (conversationId: string, threadId?: string) => void;
}

export interface MessengerProps extends ScreensOptions {
  ref?: Ref<MessengerHandle>;
  /** Pass `false` while it is out of sight, as in another tab. */
  focused?: boolean;
  /** Leads to the app's sign-in. With it, the settings offer to sign out. */
  onSignIn?: () => void;
}

/** All screens, with a stack between them. */
export function Messenger({ ref, focused, onSignIn, ...options }: MessengerProps) {
  return (
    <ScreensProvider {...options}>
      <Stack ref={ref} focused={focused} onSignIn={onSignIn} />
    </ScreensProvider>
  );
}

function Stack({ ref, focused = true, onSignIn }: MessengerProps) {
  const [{ scheme }, overlay] = [useTheme(), useOverlay()];
  const [routes, setRoutes] = useState<Route[]>([LIST]);
  const stoppedBy = useClientValue((client) => client.stoppedBy);
  const [ban, setBan] = useState<StoppedProps["ban"]>();
  useClientEvent("stopped", (_, sanction) => setBan(sanction));
  const go = (to: Route[]) => {
    Keyboard.dismiss();
    overlay.close();
    setRoutes(to);
  };
  const open = (id: string, messageId?: string) =>
    go([LIST, { name: "chat", id }, ...(messageId ? [{ name: "thread" as const, id, messageId }] : [])]);
  useImperativeHandle(ref, () => ({ open }));
  useNotificationTap(({ conversationId, threadId }) => open(conversationId, threadId));
  useBackButton(focused && !stoppedBy && routes.length > 1, () => go(routes.slice(0, -1)));

  const layers = routes.map((route, index) => {
    const isTop = index === routes.length - 1;
    const onBack = () => go(routes.slice(0, index));
    const push = (next: Route) => go([...routes.slice(0, index + 1), next]);
    return (
      <Layer key={JSON.stringify(route)} isTop={isTop} onBack={index > 0 ? onBack : undefined}>
        <RouteScreen
          route={route}
          focused={focused && isTop}
          onSignIn={onSignIn}
          onBack={onBack}
          push={push}
          reset={(next) => go([LIST, next])}
        />
      </Layer>
    );
  });
  return (
    <>
      {focused && <StatusBar barStyle={scheme === "dark" ? "light-content" : "dark-content"} />}
      {stoppedBy ? <Stopped code={stoppedBy} ban={ban} onSignIn={onSignIn} /> : layers}
    </>
  );
}

/** A covered screen stays mounted, and so keeps its place. */
function Layer({ isTop, onBack, children }: { isTop: boolean; onBack?: () => void; children: ReactNode }) {
  const { isRtl, colors } = useTheme();
  const entrance = useEntrance(isRtl ? -48 : 48);
  return (
    <Animated.View {...covered(!isTop)} onAccessibilityEscape={onBack} style={[layout.cover, onBack && entrance]}>
      <Swipe from="edge" enabled={Platform.OS === "ios" && !!onBack} onSwipe={() => onBack?.()} style={layout.fill}>
        <View style={{ flex: 1, backgroundColor: colors.panel }}>
          <Boundary>{children}</Boundary>
        </View>
      </Swipe>
    </Animated.View>
  );
}

interface RouteProps {
  route: Route;
  focused: boolean;
  onSignIn?: () => void;
  onBack: () => void;
  push: (route: Route) => void;
  /** Leaves only the list under the new screen, which bounds the stack. */
  reset: (route: Route) => void;
}

function RouteScreen({ route, focused, onSignIn, onBack, push, reset }: RouteProps) {
  const pushChat = (id: string, at?: MessagePlace) => push({ name: "chat", id, at });
  const resetToChat = (id: string, at?: MessagePlace) => reset({ name: "chat", id, at });
  switch (route.name) {
    case "list":
      return (
        <ConversationList
          onOpen={pushChat}
          onSearch={() => push({ name: "search" })}
          onNew={() => push({ name: "new" })}
          onArchive={() => push({ name: "archive" })}
          onSettings={() => push({ name: "settings" })}
        />
      );
    case "archive":
      return <ConversationList archived onOpen={pushChat} onBack={onBack} />;
    case "new":
      return <NewConversation onOpen={resetToChat} onBack={onBack} />;
    case "settings":
      return <Settings onSignedOut={onSignIn} onBack={onBack} />;
    case "search":
      return <Search conversationId={route.id} onOpen={route.id ? resetToChat : pushChat} onBack={onBack} />;
    case "chat":
      return (
        <Chat
          conversationId={route.id}
          at={route.at}
          focused={focused}
          onBack={onBack}
          onDetails={() => push({ name: "details", id: route.id })}
          onThread={(messageId) => push({ name: "thread", id: route.id, messageId })}
        />
      );
    case "thread":
      return <Thread conversationId={route.id} messageId={route.messageId} focused={focused} onBack={onBack} />;
    case "details":
      return (
        <GroupDetails
          conversationId={route.id}
          onBack={onBack}
          onSearch={() => push({ name: "search", id: route.id })}
          onOpen={resetToChat}
        />
      );
  }
}
