import { useMemo, type ReactNode } from "react";
import { I18nManager, Platform, View, useColorScheme } from "react-native";
import { GestureHandlerRootView } from "react-native-gesture-handler";
import { KeyboardProvider } from "react-native-keyboard-controller";
import { SafeAreaProvider } from "react-native-safe-area-context";

import { useNative } from "../provider/context";
import { BehaviorContext, type Behavior } from "./behavior";
import { PartsContext, type Parts } from "./parts";
import { ThemeContext, layout, themeOf, type Scheme, type ThemeOptions } from "./style/theme";
import { OfflineProvider } from "./ui/connection";
import { OverlayHost } from "./ui/overlay";
import { ErrorState, Loading } from "./ui/states";
import { WordsContext, wordsOf } from "./words/context";
import type { Texts } from "./words/english";

/** Define `theme`, `texts` and `parts` outside of a component: a new object renders every row again. */
export interface AppearanceOptions {
  theme?: ThemeOptions;
  /** The system's by default, as are `locale` and `direction`. */
  scheme?: Scheme;
  locale?: string;
  direction?: "ltr" | "rtl";
  texts?: Partial<Texts>;
  parts?: Parts;
}

export interface ScreensOptions extends AppearanceOptions, Behavior {
  /** Set it if the app renders a `KeyboardProvider`: there may be only one. */
  hasKeyboardProvider?: boolean;
}

function Appearance({ children, ...options }: AppearanceOptions & { children: ReactNode }) {
  const [native, system] = [useNative(), useColorScheme()];
  const { scheme = system === "dark" ? "dark" : "light", locale = native.locale } = options;
  const direction = options.direction ?? (I18nManager.isRTL ? "rtl" : "ltr");
  const theme = useMemo(() => themeOf(scheme, direction === "rtl", options.theme), [scheme, direction, options.theme]);
  const words = useMemo(() => wordsOf(locale, options.texts), [locale, options.texts]);
  const style = { flex: 1, overflow: "hidden", backgroundColor: theme.colors.panel } as const;
  return (
    <ThemeContext value={theme}>
      <WordsContext value={words}>
        <PartsContext value={options.parts}>
          <View {...(Platform.OS === "web" ? { style, dir: direction } : { style: { ...style, direction } })}>
            {children}
          </View>
        </PartsContext>
      </WordsContext>
    </ThemeContext>
  );
}

/** What the screens need around them. It fills its parent, and draws menus and the photo viewer over its children. */
export function ScreensProvider({ children, ...options }: ScreensOptions & { children: ReactNode }) {
  const { menu, findPeople, openLink, reactions } = options;
  const behavior = useMemo(() => ({ menu, findPeople, openLink, reactions }), [menu, findPeople, openLink, reactions]);
  const content = (
    <SafeAreaProvider>
      <BehaviorContext value={behavior}>
        <OfflineProvider>
          <OverlayHost>{children}</OverlayHost>
        </OfflineProvider>
      </BehaviorContext>
    </SafeAreaProvider>
  );
  return (
    <Appearance {...options}>
      <GestureHandlerRootView style={layout.fill}>
        {options.hasKeyboardProvider ? content : <KeyboardProvider>{content}</KeyboardProvider>}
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
