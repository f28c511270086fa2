import { StyleSheet, View } from "react-native";

import { useTheme } from "../style/theme";

const HEIGHT = 26;

/** A waveform that fills its row. The first `played` of it, from 0 to 1, is highlighted. */
export function Bars({ levels, played }: { levels: number[]; played: number }) {
  const { colors } = useTheme();
  return (
    <View style={styles.bars}>
      {levels.map((level, index) => {
        const backgroundColor = index < played * levels.length ? colors.accent : colors.controlLine;
        return (
          <View key={index} style={[styles.bar, { height: Math.max(3, level * level * HEIGHT), backgroundColor }]} />
        );
      })}
    </View>
  );
}

const styles = StyleSheet.create({
  bars: { flexDirection: "row", alignItems: "center", gap: 2, height: HEIGHT, pointerEvents: "none" },
  bar: { flex: 1, borderRadius: 2 },
});
