import type { ReactNode } from "react";
import { StyleSheet, View } from "react-native";

import { layout } from "../style/theme";
import { Text } from "../ui/Text";

export function Portrait({
  picture,
  title,
  status,
  text,
}: {
  picture: ReactNode;
  title: string;
  status?: string;
  text?: string;
}) {
  return (
    <View style={styles.portrait}>
      <View style={styles.picture}>{picture}</View>
      <Text role="heading" size="emoji" bold maxFontSizeMultiplier={1.5} style={layout.centerText}>
        {title}
      </Text>
      {!!status && (
        <Text size="small" tone="quiet" style={layout.centerText}>
          {status}
        </Text>
      )}
      {!!text && <Text style={[layout.centerText, styles.text]}>{text}</Text>}
    </View>
  );
}

const styles = StyleSheet.create({
  portrait: { paddingHorizontal: 24, paddingTop: 24, paddingBottom: 16 },
  picture: { alignItems: "center", marginBottom: 12 },
  text: { marginTop: 8 },
});
