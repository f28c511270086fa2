import { Text as NativeText, Platform, View, useWindowDimensions, type TextProps as NativeProps } from "react-native";

import { part } from "../parts";
import { SIZES } from "../style/design";
import { themed, useTheme, type Theme, type Tone } from "../style/theme";

export interface TextProps extends NativeProps {
  size?: keyof typeof SIZES;
  tone?: Tone;
  bold?: boolean;
}

export const boldStyle = ({ boldFont }: Theme) =>
  boldFont ? { fontFamily: boldFont } : { fontWeight: "600" as const };

/** Aligns text with a side of the screen. Phones swap left and right in a right-to-left layout; browsers do not. */
export function alignment({ isRtl }: Theme, toRight = isRtl) {
  return toRight !== (isRtl && Platform.OS !== "web") ? "right" : "left";
}

/** The factor by which the system and the theme scale text. */
export const useTextScale = () => useWindowDimensions().fontScale * useTheme().textScale;
export const useHasLargeText = () => useTextScale() > 1.3;

export const Text = part("Text", function Text({ size = "body", tone = "text", bold, style, ...props }) {
  const theme = useTheme();
  const fontSize = SIZES[size] * Math.min(theme.textScale, props.maxFontSizeMultiplier ?? Infinity);
  const base = { fontSize, lineHeight: Math.round(fontSize * 1.36), color: theme.colors[tone], fontFamily: theme.font };
  return <NativeText {...props} style={[base, { textAlign: alignment(theme) }, bold && boldStyle(theme), style]} />;
});

export function SectionTitle({ children }: { children: string }) {
  return (
    <Text role="heading" size="small" tone="quiet" bold style={useStyles().section}>
      {children}
    </Text>
  );
}

export interface BadgeProps {
  value: number | string;
  isQuiet?: boolean;
}

export const Badge = part("Badge", function Badge({ value, isQuiet }) {
  const styles = useStyles();
  const size = (value === "" ? 12 : 20) * Math.min(1.5, useTextScale());
  return (
    <View aria-hidden style={[styles.badge, { minWidth: size, height: size }, isQuiet && styles.quiet]}>
      <Text size="tiny" tone={isQuiet ? "text" : "onAccent"} bold maxFontSizeMultiplier={1.5}>
        {Number(value) > 99 ? "99+" : value}
      </Text>
    </View>
  );
});

const useStyles = themed(({ colors }) => ({
  section: { paddingHorizontal: 16, paddingTop: 16, paddingBottom: 4 },
  badge: {
    paddingHorizontal: 5,
    borderRadius: 99,
    alignItems: "center",
    justifyContent: "center",
    backgroundColor: colors.accent,
  },
  quiet: { backgroundColor: colors.line },
}));
