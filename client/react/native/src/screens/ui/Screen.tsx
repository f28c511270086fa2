import type { ReactNode } from "react";
import { View } from "react-native";
import { KeyboardAvoidingView } from "react-native-keyboard-controller";
import { SafeAreaProvider, useSafeAreaInsets } from "react-native-safe-area-context";

import { part } from "../parts";
import { MEASURES } from "../style/design";
import { layout, themed, useTheme } from "../style/theme";
import { useTexts } from "../words/context";
import { IconButton } from "./buttons";
import { ConnectionBanner, useIsOffline } from "./connection";
import { Boundary } from "./states";
import { Text } from "./Text";

export interface HeaderProps {
  title: string;
  subtitle?: string;
  isLarge?: boolean;
  onBack?: () => void;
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
      <Frame {...props} />
    </SafeAreaProvider>
  );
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
        <Boundary>{children}</Boundary>
      </View>
    </KeyboardAvoidingView>
  );
}

const useStyles = themed(({ colors }) => ({
  header: { flexDirection: "row", alignItems: "center", minHeight: MEASURES.bar, padding: 4 },
  first: { paddingStart: 16 },
  ruled: { borderBottomWidth: 1, borderColor: colors.line },
}));
