import { View } from "react-native";

import { part } from "../parts";
import { MEASURES } from "../style/design";
import { themed } from "../style/theme";
import { Text } from "../ui/Text";

export interface QuoteProps {
  title?: string;
  text: string;
}

export const Quote = part("Quote", function Quote({ title, text }) {
  const styles = useStyles();
  return (
    <View style={styles.quote}>
      <View style={styles.bar}>
        {!!title && (
          <Text size="small" tone="accent" bold numberOfLines={1}>
            {title}
          </Text>
        )}
        <Text size="small" tone="quiet" numberOfLines={2}>
          {text}
        </Text>
      </View>
    </View>
  );
});

const useStyles = themed(({ colors }) => ({
  quote: { borderRadius: MEASURES.radius, overflow: "hidden", backgroundColor: colors.hover },
  bar: { paddingHorizontal: 9, paddingVertical: 6, borderStartWidth: 3, borderColor: colors.accent },
}));
