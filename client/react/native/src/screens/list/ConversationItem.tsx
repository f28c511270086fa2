import { Pressable, Text as Span, View } from "react-native";
import { truncate } from "tertulia-client/text";
import { filesOf, previewLeadOf, quietText, subtitleOf, summaryOf, titleOf, typingText } from "tertulia-client/views";
import { useClientValue, type ConversationRow } from "tertulia-react";

import { FileIcon } from "../message/FileIcon";
import { Ticks } from "../message/Ticks";
import { part } from "../parts";
import { layout, themed } from "../style/theme";
import { ChatAvatar } from "../ui/Avatar";
import { LONG_PRESS_MS } from "../ui/buttons";
import { Icon } from "../ui/Icon";
import { Badge, Text, useHasLargeText } from "../ui/Text";
import { useTexts } from "../words/context";
import { joined } from "../words/sentences";

export interface ConversationItemProps {
  chat: ConversationRow;
  /** When its last message came, as text. */
  time: string;
  onPress: (chat: ConversationRow) => void;
  onMenu: (chat: ConversationRow) => void;
}

export const ConversationItem = part("ConversationItem", function ConversationItem({ chat, time, onPress, onMenu }) {
  const [t, styles, isLarge] = [useTexts(), useStyles(), useHasLargeText()];
  const { unread, mentions, isPinned, isMarkedUnread, isOnline } = chat;
  const quiet = quietText(t, chat);
  const { typing, lead } = useClientValue((client) => ({
    typing: typingText(client, t, chat, chat.typing),
    lead: chat.preview || chat.isPreviewLoading ? previewLeadOf(client, t, chat) : t.noMessages,
  }));
  const draft = typing || unread > 0 ? "" : truncate(chat.draft, 200).replace(/\s+/g, " ").trim();
  const message = !typing && !draft && chat.preview?.type === "message" ? chat.preview : null;
  const text = typing || draft || lead + (message ? summaryOf(t, message) : "");
  const [file] = filesOf(message && !message.isBlocked ? message : {});
  const [title, progress] = [titleOf(t, chat), !message?.isDeleted && message?.progress];
  const states = [
    unread > 0 && t.unread(unread),
    chat.hasFailures && progress !== "failed" && t.failed,
    mentions > 0 && t.mentioned,
    isMarkedUnread && t.markedUnread,
    quiet,
    isPinned && t.pinned,
    isOnline && t.online,
  ];
  return (
    <Pressable
      role="button"
      aria-label={joined([title, subtitleOf(chat), ...states, draft && t.draft, text, time, progress && t[progress]])}
      accessibilityActions={[{ name: "longpress", label: t.options }]}
      onAccessibilityAction={() => onMenu(chat)}
      delayLongPress={LONG_PRESS_MS}
      onPress={() => onPress(chat)}
      onLongPress={() => onMenu(chat)}
      style={({ pressed }) => [styles.item, isLarge && styles.tall, pressed && styles.pressed]}
    >
      <ChatAvatar chat={chat} size={52} isOnline={isOnline} />
      <View style={styles.lines}>
        <View style={!isLarge && layout.row}>
          <Text bold numberOfLines={isLarge ? 2 : 1} style={!isLarge && layout.fill}>
            {title}
          </Text>
          <Text size="tiny" tone={unread > 0 && !quiet ? "accent" : "quiet"}>
            {time}
          </Text>
        </View>
        {!!chat.subtitle && (
          <Text size="small" numberOfLines={1}>
            {subtitleOf(chat)}
          </Text>
        )}
        <View style={[layout.row, styles.second]}>
          {progress && <Ticks progress={progress} />}
          {file && <FileIcon file={file} size={16} />}
          <Text tone={typing ? "accent" : "quiet"} numberOfLines={isLarge ? 2 : 1} style={styles.preview}>
            {!!draft && <Span style={styles.draft}>{t.draft}: </Span>}
            {text}
          </Text>
          {chat.hasFailures && progress !== "failed" && <Icon name="warning" size={16} tone="bad" />}
          {!!quiet && <Icon name="bellOff" size={16} />}
          {isPinned && <Icon name="pin" size={16} />}
          {mentions > 0 && <Badge value="@" />}
          {(unread > 0 || isMarkedUnread) && <Badge value={unread || ""} isQuiet={!!quiet && unread > 0} />}
        </View>
      </View>
    </Pressable>
  );
});

const useStyles = themed(({ colors, textScale }) => ({
  item: { flexDirection: "row", alignItems: "center", gap: 14, paddingHorizontal: 16, paddingVertical: 10 },
  tall: { alignItems: "flex-start", borderBottomWidth: 1, borderColor: colors.line },
  pressed: { backgroundColor: colors.hover },
  lines: { flex: 1, gap: 2 },
  second: { gap: 4 },
  preview: { flex: 1, fontSize: 14 * textScale },
  draft: { color: colors.accent },
}));
