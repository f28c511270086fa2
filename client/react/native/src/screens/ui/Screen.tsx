import type { ReactNode } from "react";
import { View } from "react-native";
import { KeyboardAvoidingView } from "react-native-keyboard-controller";
import { SafeAreaProvider, useSafeAreaInsets } from "react-native-safe-area-context";

import { useChatStatus } from "../../provider/context";
import { useBehavior } from "../behavior";
import { part } from "../parts";
import { MEASURES } from "../style/design";
import { layout, themed, useDirected, useTheme } from "../style/theme";
import { useTexts } from "../words/context";
import { IconButton } from "./buttons";
import { ConnectionBanner, useIsOffline } from "./connection";
import { Boundary, EmptyState, ErrorState, Loading } from "./states";
import { Text } from "./Text";

export interface HeaderProps {
  title: string;
  subtitle?: string;
  isLarge?: boolean;
  onBack?: () => void;
  /** The buttons at the end of the header. */
  actions?: ReactNode;
  /** In place of the title. */
  children?: ReactNode;
}

export const Header = part("Header", function Header({ title, subtitle, isLarge, onBack, actions, children }) {
  const [t, styles] = [useTexts(), useStyles()];
  return (
    <View style={[styles.header, !onBack && styles.first, !isLarge && styles.ruled]}>
      {onBack && <IconButton icon="back" tone="text" label={t.back} onPress={onBack} />}
      <View style={layout.fill}>
        {children ?? (
          <Text role="heading" size={isLarge ? "display" : "title"} bold numberOfLines={1} maxFontSizeMultiplier={1.4}>
            {title}
          </Text>
        )}
        {!!subtitle && (
          <Text size="small" tone="quiet" numberOfLines={1} maxFontSizeMultiplier={1.4}>
            {subtitle}
          </Text>
        )}
      </View>
      {actions}
    </View>
  );
});

interface ScreenProps {
  header: ReactNode;
  surface?: "panel" | "ground";
  children: ReactNode;
}

/** Measures its own safe area, which is smaller under an app's header or above its tabs. */
export function Screen(props: ScreenProps) {
  return (
    <SafeAreaProvider>
      <View {...useDirected(layout.fill)}>
        <Frame {...props} />
      </View>
    </SafeAreaProvider>
  );
}

/** With an `embedded` provider, screens are also rendered while there is no user's client. */
function WhenReady({ children }: { children: ReactNode }) {
  const [t, { onSignIn }, { state, error, retry }] = [useTexts(), useBehavior(), useChatStatus()];
  if (state === "ready") return children;
  if (state === "opening") return <Loading />;
  if (state === "failed") return <ErrorState error={error} onRetry={retry} />;
  return <EmptyState icon="bubble" title={t.signInTitle} action={onSignIn && { label: t.signIn, onPress: onSignIn }} />;
}

function Frame({ header, surface = "panel", children }: ScreenProps) {
  const { colors } = useTheme();
  const { top, bottom, left, right } = useSafeAreaInsets();
  const paddingHorizontal = Math.max(left, right);
  return (
    <KeyboardAvoidingView
      behavior="padding"
      automaticOffset
      keyboardVerticalOffset={-bottom}
      style={{ flex: 1, backgroundColor: colors[surface] }}
    >
      <View style={{ paddingTop: top, paddingHorizontal, backgroundColor: colors.panel }}>{header}</View>
      {useIsOffline() && <ConnectionBanner />}
      <View style={{ flex: 1, marginBottom: bottom, marginHorizontal: paddingHorizontal }}>
        <Boundary>
          <WhenReady>{children}</WhenReady>
        </Boundary>
      </View>
    </KeyboardAvoidingView>
  );
}

const useStyles = themed(({ colors }) => ({
  header: { flexDirection: "row", alignItems: "center", minHeight: MEASURES.bar, padding: 4 },
  first: { paddingStart: 16 },
  ruled: { borderBottomWidth: 1, borderColor: colors.line },
}));
