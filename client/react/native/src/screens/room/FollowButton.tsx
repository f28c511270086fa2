import { useRoom, type ConversationInfo } from "tertulia-react";

import { part } from "../parts";
import { themed } from "../style/theme";
import { Touch } from "../ui/buttons";
import { useOverlay } from "../ui/overlay";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";

export interface FollowButtonProps {
  chat: ConversationInfo;
}

/** In a room's header, if the user can follow or unfollow. */
export const FollowButton = part("FollowButton", function FollowButton({ chat }) {
  const [t, styles, room, { attempt }] = [useTexts(), useStyles(), useRoom(chat.id), useOverlay()];
  if (!room?.offersFollowing) return null;
  return (
    <Touch
      hitSlop={6}
      onPress={() => attempt(room.toggleFollowing)}
      style={[styles.button, room.follows ? styles.on : styles.off]}
    >
      <Text size="small" bold tone={room.follows ? "text" : "onAccent"} maxFontSizeMultiplier={1.4}>
        {room.follows ? t.unfollow : t.follow}
      </Text>
    </Touch>
  );
});

const useStyles = themed(({ colors }) => ({
  button: { minHeight: 34, justifyContent: "center", marginHorizontal: 8, paddingHorizontal: 14, borderRadius: 99 },
  on: { backgroundColor: colors.line },
  off: { backgroundColor: colors.accent },
}));
