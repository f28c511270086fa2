import { createContext, useContext } from "react";
import { Platform, StyleSheet, type ImageStyle, type TextStyle, type ViewStyle } from "react-native";

import { COLORS, MEASURES } from "./design";

export type Colors = typeof COLORS.light;
export type Tone = Exclude<keyof Colors, "people">;
export type Scheme = "light" | "dark";

export interface Theme {
  scheme: Scheme;
  isRtl: boolean;
  colors: Colors;
  font?: string;
  /** For a font whose weights are families of their own. */
  boldFont?: string;
  codeFont: string;
  /** Multiplies the system's text size. */
  textScale: number;
  bubbleRadius: number;
}

export type ThemeOptions = Partial<Omit<Theme, "scheme" | "isRtl" | "colors"> & Record<Scheme, Partial<Colors>>>;

export function themeOf(scheme: Scheme, isRtl: boolean, options: ThemeOptions = {}): Theme {
  const { font, boldFont, textScale = 1, bubbleRadius = MEASURES.radiusLarge } = options;
  const codeFont = options.codeFont ?? (Platform.OS === "ios" ? "Menlo" : "monospace");
  const { accent, mine } = options[scheme] ?? {};
  const tint = mine ?? (accent && (/^#[\da-f]{6}$/i.test(accent) ? `${accent}1f` : COLORS[scheme].hover));
  const derived = { ...(accent && { accentStrong: accent }), ...(tint && { selected: tint, mine: tint }) };
  const colors = { ...COLORS[scheme], ...derived, ...options[scheme] };
  return { scheme, isRtl, colors, font, boldFont, codeFont, textScale, bubbleRadius };
}

export const ThemeContext = createContext(themeOf("light", false));
export const useTheme = () => useContext(ThemeContext);

/** The props of a view that is laid out in the screens' direction, which may differ from the app's. */
export function useDirected(style: ViewStyle): { style: ViewStyle; dir?: "ltr" | "rtl" } {
  const direction = useTheme().isRtl ? "rtl" : "ltr";
  return Platform.OS === "web" ? { style, dir: direction } : { style: { ...style, direction } };
}

/** Returns a hook for a style sheet that is made once for each theme. */
export function themed<Styles extends Record<string, ViewStyle | TextStyle | ImageStyle>>(
  make: (theme: Theme) => Styles,
) {
  const sheets = new WeakMap<Theme, Styles>();
  return function useStyles(): Styles {
    const theme = useTheme();
    const sheet = sheets.get(theme) ?? StyleSheet.create(make(theme));
    sheets.set(theme, sheet);
    return sheet;
  };
}

/** The same colours for an id as on the chat page. */
export function personColors({ people, text, line }: Colors, id: string) {
  let sum = 0;
  for (const character of id) sum = (sum * 31 + character.charCodeAt(0)) % 9973;
  return people[sum % people.length] ?? { text, ground: line };
}

export const layout = StyleSheet.create({
  fill: { flex: 1 },
  shrink: { flexShrink: 1 },
  row: { flexDirection: "row", alignItems: "center", gap: 6 },
  center: { alignItems: "center", justifyContent: "center" },
  centerText: { textAlign: "center" },
  cover: { position: "absolute", top: 0, bottom: 0, left: 0, right: 0 },
  form: { paddingHorizontal: 16, paddingVertical: 8, gap: 12 },
});
