import { Image } from "expo-image";
import { View } from "react-native";
import { nameOf, titleOf, type Titled } from "tertulia-client/views";
import { useClientValue } from "tertulia-react";

import { part } from "../parts";
import { layout, personColors, themed, useTheme } from "../style/theme";
import { useTexts } from "../words/context";
import { Text } from "./Text";

export interface AvatarProps {
  /** Chooses the colour. */
  id: string;
  /** The name whose initials are shown if there is no picture. */
  name: string;
  url?: string;
  size?: number;
  /** A rounded square, not a disc. */
  isGroup?: boolean;
  isOnline?: boolean;
}

function initials(name: string) {
  const words = name.match(/[\p{L}\p{N}][\p{L}\p{N}\p{M}]*/gu) ?? [name === "…" ? " " : "?"];
  // The separator keeps Arabic letters from joining.
  return [words[0], ...words.slice(1).slice(-1)]
    .map((word) => [...word][0])
    .join("\u200c")
    .toUpperCase();
}

export const Avatar = part("Avatar", function Avatar({ id, name, url = "", size = 40, isGroup, isOnline }) {
  const styles = useStyles();
  const { text, ground } = personColors(useTheme().colors, id);
  const shape = { width: size, height: size, borderRadius: size * (isGroup ? 0.3 : 0.5) };
  return (
    <View aria-hidden style={[layout.center, shape, { backgroundColor: ground }]}>
      <Text bold allowFontScaling={false} style={{ color: text, fontSize: size * 0.37, lineHeight: size * 0.6 }}>
        {initials(name)}
      </Text>
      {/^https?:\/\//i.test(url) && (
        <Image source={{ uri: url }} recyclingKey={url} accessibilityLabel="" style={[layout.cover, shape]} />
      )}
      {isOnline && <View style={styles.online} />}
    </View>
  );
});

export function UserAvatar({ id, size }: { id: string; size?: number }) {
  const t = useTexts();
  const user = useClientValue((client) => ({ name: nameOf(client, t, id), url: client.profileOf(id)?.avatar_url }));
  return <Avatar id={id} size={size} {...user} />;
}

export function ChatAvatar({ chat, ...props }: { chat: Titled; size?: number; isOnline?: boolean }) {
  return (
    <Avatar
      id={chat.subtitle ? chat.id : (chat.peerId ?? chat.id)}
      name={titleOf(useTexts(), chat)}
      url={chat.avatarUrl}
      isGroup={chat.isGroup || !!chat.subtitle}
      {...props}
    />
  );
}

const useStyles = themed(({ colors }) => ({
  online: {
    position: "absolute",
    end: -1,
    bottom: -1,
    width: 14,
    height: 14,
    borderRadius: 7,
    borderWidth: 2,
    borderColor: colors.panel,
    backgroundColor: colors.good,
  },
}));
