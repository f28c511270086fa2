import { useState, type ReactNode } from "react";
import { ActivityIndicator, StyleSheet, View } from "react-native";

import { useMessageActions, type MessageProps } from "../message/context";
import { layout, useTheme } from "../style/theme";
import { Touch } from "../ui/buttons";
import { Icon } from "../ui/Icon";
import { Text } from "../ui/Text";
import { joined } from "../words/sentences";

export function Spinner() {
  return <ActivityIndicator aria-hidden color={useTheme().colors.accent} style={styles.spinner} />;
}

interface FoldProps extends MessageProps {
  title: string;
  detail?: string;
  icon?: ReactNode;
  staysOpen?: boolean;
  children: ReactNode;
}

/** A line that shows its children when it is pressed. */
export function Fold({ message, title, detail, icon, staysOpen = false, children }: FoldProps) {
  const { openMenu } = useMessageActions();
  const [isOpened, setOpened] = useState(false);
  const isOpen = isOpened || staysOpen;
  return (
    <View>
      <Touch
        aria-label={joined([title, detail])}
        aria-expanded={isOpen}
        disabled={staysOpen}
        hitSlop={4}
        onPress={() => setOpened(!isOpened)}
        onLongPress={() => openMenu(message)}
        style={[layout.row, styles.head]}
      >
        {icon}
        <Text size="small" bold tone={detail ? "text" : "quiet"} style={detail ? layout.fill : layout.shrink}>
          {title}
        </Text>
        {!!detail && (
          <Text size="tiny" tone="quiet">
            {detail}
          </Text>
        )}
        {!staysOpen && <Icon name={isOpen ? "down" : "next"} size={14} />}
      </Touch>
      {isOpen && <View style={styles.body}>{children}</View>}
    </View>
  );
}

const styles = StyleSheet.create({
  head: { minHeight: 36 },
  body: { gap: 8, paddingBottom: 8 },
  spinner: { width: 16, height: 16, transform: [{ scale: 0.75 }] },
});
