// The provider's own status page. It imports nothing from the screens, whose libraries an app may lack.

import type { ReactNode } from "react";
import { Pressable, StyleSheet, Text, useColorScheme, View } from "react-native";

const LIGHT = { page: "#ffffff", text: "#1c1b1a", muted: "#66625c" };
const DARK = { page: "#171615", text: "#f1efec", muted: "#a8a39b" };

export const useNoticeColors = () => (useColorScheme() === "dark" ? DARK : LIGHT);

interface NoticeProps {
  title: string;
  detail: string;
  action: string;
  onPress: () => void;
  children?: ReactNode;
}

export function Notice({ title, detail, action, onPress, children }: NoticeProps) {
  const colors = useNoticeColors();
  return (
    <View style={[styles.page, { backgroundColor: colors.page }]}>
      <View style={styles.column}>
        <Text role="heading" style={[styles.title, { color: colors.text }]}>
          {title}
        </Text>
        <Text aria-live="polite" style={[styles.detail, { color: colors.muted }]}>
          {detail}
        </Text>
        {children}
        <Pressable role="button" onPress={onPress} style={[styles.button, { backgroundColor: colors.text }]}>
          <Text style={[styles.action, { color: colors.page }]}>{action}</Text>
        </Pressable>
      </View>
    </View>
  );
}

const styles = StyleSheet.create({
  page: { flex: 1, alignItems: "center", padding: 24, paddingTop: 120 },
  column: { width: "100%", maxWidth: 400, gap: 16 },
  title: { fontSize: 28, fontWeight: "700" },
  detail: { fontSize: 16, lineHeight: 22 },
  button: { minHeight: 48, borderRadius: 12, alignItems: "center", justifyContent: "center" },
  action: { fontSize: 17, fontWeight: "600" },
});
