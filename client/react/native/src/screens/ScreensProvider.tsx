import { useMemo, type ReactNode } from "react";
import { I18nManager, View, useColorScheme } from "react-native";
import { GestureHandlerRootView } from "react-native-gesture-handler";
import { KeyboardProvider } from "react-native-keyboard-controller";
import { SafeAreaProvider } from "react-native-safe-area-context";

import { useNative, useNotificationTap } from "../provider/context";
import { BehaviorContext, type Behavior } from "./behavior";
import type { ContentRules } from "./message/types";
import { Banners, type OpenChat } from "./navigation/MessageBanner";
import { PartsContext, type Parts } from "./parts";
import { ThemeContext, layout, themeOf, type Scheme, type ThemeOptions } from "./style/theme";
import { OfflineProvider } from "./ui/connection";
import { OverlayHost } from "./ui/overlay";
import { useStable } from "./ui/stable";
import { ErrorState, Loading } from "./ui/states";
import { VoiceOptionsContext, type VoiceOptions } from "./voice/options";
import { WordsContext, wordsOf } from "./words/context";
import type { Translation } from "./words/texts";

/** Define `theme`, `texts`, `parts`, `messageTypes` and `partTypes` outside of a component: a new object renders every row again. */
export interface AppearanceOptions extends ContentRules {
  /** Colours for `light` and `dark`, fonts, `bubbleRadius` and `textScale`. */
  theme?: ThemeOptions;
  /** Light or dark. The default is the system's setting. */
  scheme?: Scheme;
  /** Formats times, and chooses English or Spanish. The provider's by default. */
  locale?: string;
  /** The layout direction of the chat's screens. The default is the app's. */
  direction?: "ltr" | "rtl";
  /** Replaces some or all texts. */
  texts?: Translation;
  /** Replaces components. */
  parts?: Parts;
}

export interface ScreensOptions extends AppearanceOptions, Behavior {
  /** Set it if the app renders a `KeyboardProvider`: there may be only one. */
  hasKeyboardProvider?: boolean;
  /** With `false`, a message in another chat shows no banner. */
  banners?: boolean;
  /** How voice messages share the phone's sound and screen: `audioMode`, `pauseMusic` and `keepScreenOn`. */
  voice?: VoiceOptions;
}

export interface ScreensProviderProps extends ScreensOptions {
  /** Navigates to a chat, after a tap on a notification or a banner. Without it there are no banners. */
  onOpenChat?: OpenChat;
  children: ReactNode;
}

function Appearance({
  children,
  markup,
  messageTypes,
  partTypes,
  ...options
}: AppearanceOptions & { children: ReactNode }) {
  const [{ uses24HourClock, timeZone, ...native }, system] = [useNative(), useColorScheme()];
  const { scheme = system === "dark" ? "dark" : "light", locale = native.locale, texts } = options;
  const direction = options.direction ?? (I18nManager.isRTL ? "rtl" : "ltr");
  const theme = useMemo(() => themeOf(scheme, direction === "rtl", options.theme), [scheme, direction, options.theme]);
  const words = useMemo(
    () => wordsOf(locale, texts, { uses24HourClock, timeZone }, { markup, messageTypes, partTypes }),
    [locale, texts, uses24HourClock, timeZone, markup, messageTypes, partTypes],
  );
  return (
    <ThemeContext value={theme}>
      <WordsContext value={words}>
        <PartsContext value={options.parts}>
          <View style={{ flex: 1, overflow: "hidden", backgroundColor: theme.colors.panel }}>{children}</View>
        </PartsContext>
      </WordsContext>
    </ThemeContext>
  );
}

function NotificationTaps({ onOpen }: { onOpen: OpenChat }) {
  useNotificationTap(({ conversationId, threadId }) => onOpen(conversationId, threadId));
  return null;
}

/** What the screens need around them. It fills its parent, and draws menus, banners and the photo viewer over its children. */
export function ScreensProvider({ children, onOpenChat, ...options }: ScreensProviderProps) {
  const {
    menu,
    findPeople,
    openLink,
    linkPreview,
    encryptedLinkPreviews,
    without,
    locate,
    placePicture,
    reactions,
    suggestions,
    chatLayout,
    onSignIn,
  } = options;
  const behavior = useMemo(
    () => ({
      menu,
      findPeople,
      openLink,
      linkPreview,
      encryptedLinkPreviews,
      without,
      locate,
      placePicture,
      reactions,
      suggestions,
      chatLayout,
      onSignIn,
    }),
    [
      menu,
      findPeople,
      openLink,
      linkPreview,
      encryptedLinkPreviews,
      without,
      locate,
      placePicture,
      reactions,
      suggestions,
      chatLayout,
      onSignIn,
    ],
  );
  const voice = useStable(() => options.voice ?? {});
  const content = (
    <SafeAreaProvider>
      <BehaviorContext value={behavior}>
        <OfflineProvider>
          <OverlayHost>
            {children}
            {onOpenChat && <NotificationTaps onOpen={onOpenChat} />}
            {onOpenChat && options.banners !== false && <Banners onOpen={onOpenChat} />}
          </OverlayHost>
        </OfflineProvider>
      </BehaviorContext>
    </SafeAreaProvider>
  );
  return (
    <Appearance {...options}>
      <GestureHandlerRootView style={layout.fill}>
        <VoiceOptionsContext value={voice}>
          {options.hasKeyboardProvider ? content : <KeyboardProvider>{content}</KeyboardProvider>}
        </VoiceOptionsContext>
      </GestureHandlerRootView>
    </Appearance>
  );
}

/** For the `fallback` of `TertuliaProvider`. */
export function Starting(options: AppearanceOptions) {
  return (
    <Appearance {...options}>
      <Loading />
    </Appearance>
  );
}

/** For the `renderError` of `TertuliaProvider`. */
export function Failure({ error, onRetry, ...options }: AppearanceOptions & { error: unknown; onRetry: () => void }) {
  return (
    <Appearance {...options}>
      <ErrorState error={error} onRetry={onRetry} />
    </Appearance>
  );
}
