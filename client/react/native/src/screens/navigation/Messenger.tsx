import { useEffect, useImperativeHandle, useState, type ReactNode, type Ref } from "react";
import { Animated, Keyboard, Linking, Platform, StatusBar, View } from "react-native";
import { useClient, useClientEvent, useClientValue } from "tertulia-react";

import { useNotificationTap } from "../../provider/context";
import { ScreensProvider, type ScreensOptions } from "../ScreensProvider";
import { layout, useTheme } from "../style/theme";
import { Swipe, useEntrance } from "../ui/motion";
import { covered, useBackButton, useOverlay } from "../ui/overlay";
import { useStable } from "../ui/stable";
import { Boundary } from "../ui/states";
import { ChatScreen } from "./ChatScreen";
import { Banners, type OpenChat } from "./MessageBanner";
import { chatPath, chatPlace, placeOfLink, type ChatPlace } from "./places";
import { Stopped, type StoppedProps } from "./Stopped";

const LIST: ChatPlace = {};

export interface MessengerHandle {
  open: (conversationId: string, threadId?: string) => void;
}

export interface MessengerProps extends ScreensOptions {
  /** `ref.current.open(conversationId, threadId?)` opens a chat. */
  ref?: Ref<MessengerHandle>;
  /** Pass `false` while it is out of sight, as in another tab. It then marks nothing as read, and ignores the back button. */
  focused?: boolean;
  /** Lists, searches and browses only conversations of this `type`. */
  type?: string;
}

/** All screens, with a stack between them. */
export function Messenger({ ref, focused, type, ...options }: MessengerProps) {
  return (
    <ScreensProvider {...options}>
      <Stack ref={ref} type={type} focused={focused} onSignIn={options.onSignIn} banners={options.banners} />
    </ScreensProvider>
  );
}

let hasReadFirstLink = false;

function useLinks(open: OpenChat) {
  const follow = useStable((url?: string | null) => {
    const place = placeOfLink(url ?? "");
    if (place?.id) open(place.id, place.messageId);
  });
  useEffect(() => {
    if (!hasReadFirstLink) Promise.resolve(Linking.getInitialURL()).then(follow, console.warn);
    hasReadFirstLink = true;
    // On the web this event reports the links that the app itself opens.
    const subscription = Platform.OS === "web" ? null : Linking.addEventListener("url", ({ url }) => follow(url));
    return () => subscription?.remove();
  }, [follow]);
}

function Stack({ ref, focused = true, type, onSignIn, banners = true }: MessengerProps) {
  const [{ scheme }, overlay, client] = [useTheme(), useOverlay(), useClient()];
  const [routes, setRoutes] = useState([LIST]);
  // A guest's link survives the sign-in, but the next user must not start on the last user's screen.
  const [owner, setOwner] = useState(client);
  if (owner !== client) {
    setOwner(client);
    if (!owner.isPlaceholder) setRoutes([LIST]);
  }
  const stoppedBy = useClientValue((it) => (it.isPlaceholder ? null : it.stoppedBy));
  const [ban, setBan] = useState<StoppedProps["ban"]>();
  useClientEvent("stopped", (_, sanction) => setBan(sanction));
  const go = (to: ChatPlace[]) => {
    Keyboard.dismiss();
    overlay.close();
    setRoutes(to);
  };
  const open: OpenChat = (id, threadId) => go([LIST, { id }, ...(threadId ? [chatPlace(id, threadId)] : [])]);
  useImperativeHandle(ref, () => ({ open }));
  useNotificationTap(({ conversationId, threadId }) => open(conversationId, threadId));
  useLinks(open);
  useBackButton(focused && !stoppedBy && routes.length > 1, () => go(routes.slice(0, -1)));

  const layers = routes.map((place, index) => {
    const isTop = index === routes.length - 1;
    const onBack = index > 0 ? () => go(routes.slice(0, index)) : undefined;
    return (
      <Layer key={chatPath(place)} isTop={isTop} onBack={onBack}>
        <ChatScreen
          place={place}
          type={type}
          focused={focused && isTop}
          onBack={onBack}
          onPush={(next) => go([...routes.slice(0, index + 1), next])}
          // Only the list stays below the new screen, which bounds the stack.
          onReplace={(next) => go([LIST, next])}
        />
      </Layer>
    );
  });
  return (
    <>
      {focused && <StatusBar barStyle={scheme === "dark" ? "light-content" : "dark-content"} />}
      {stoppedBy ? <Stopped code={stoppedBy} ban={ban} onSignIn={onSignIn} /> : layers}
      {banners && routes.length > 1 && <Banners onOpen={open} />}
    </>
  );
}

/** A covered screen stays mounted, and so keeps its scroll position. */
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
