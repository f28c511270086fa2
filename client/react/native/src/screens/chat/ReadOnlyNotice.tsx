import { View } from "react-native";
import { useClient, type ConversationInfo } from "tertulia-react";

import { part } from "../parts";
import { MEASURES } from "../style/design";
import { layout, themed } from "../style/theme";
import { Button } from "../ui/buttons";
import { Icon } from "../ui/Icon";
import { useOverlay } from "../ui/overlay";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";

export interface ReadOnlyNoticeProps {
  chat: ConversationInfo;
  reason: NonNullable<ConversationInfo["readOnly"]> | "encrypted";
}

/** In place of the composer. */
export const ReadOnlyNotice = part("ReadOnlyNotice", function ReadOnlyNotice({ chat: { peerId, settings }, reason }) {
  const [t, client, { attempt }] = [useTexts(), useClient(), useOverlay()];
  const text = reason === "encrypted" ? t.cannotEncrypt : t.readOnly[reason];
  return (
    <View role="status" style={[layout.row, useStyles().notice]}>
      <Icon name={reason === "blocked" ? "block" : "lock"} size={18} />
      <Text size="small" tone="quiet" style={layout.shrink}>
        {(reason === "closed" && settings.closed_reason) || text}
      </Text>
      {reason === "blocked" && peerId !== null && (
        <Button kind="link" label={t.unblock} onPress={() => attempt(() => client.setBlocked(peerId, false))} />
      )}
    </View>
  );
});

const useStyles = themed(({ colors }) => ({
  notice: {
    justifyContent: "center",
    minHeight: 52,
    margin: 8,
    paddingHorizontal: 14,
    paddingVertical: 4,
    borderRadius: MEASURES.radiusLarge,
    backgroundColor: colors.hover,
  },
}));
