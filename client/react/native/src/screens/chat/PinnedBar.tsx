import { View } from "react-native";
import { pinnedTexts, summaryOf, webHostOf } from "tertulia-client/views";
import { usePinnedBar, usePins, type ConversationInfo, type MessageRow } from "tertulia-react";

import { part } from "../parts";
import { layout, themed } from "../style/theme";
import { IconButton, Touch } from "../ui/buttons";
import { Waiting } from "../ui/connection";
import { useOpenLink } from "../ui/links";
import { ListItem } from "../ui/ListItem";
import { useOverlay } from "../ui/overlay";
import { Sheet } from "../ui/Sheet";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { useSender } from "../words/sentences";

export interface PinnedBarProps {
  chat: ConversationInfo;
  /** Scrolls to a message. */
  onReveal: (messageId: string, seq?: number) => void;
}

export const PinnedBar = part("PinnedBar", function PinnedBar({ chat, onReveal }) {
  const [t, styles, overlay, { pin, next }] = [useTexts(), useStyles(), useOverlay(), usePinnedBar(chat.id)];
  const openLink = useOpenLink();
  if (!pin) return null;
  const { title, text, link } = pinnedTexts(t, pin);
  const host = link && webHostOf(link);
  const reveal = () => {
    onReveal(pin.messageId, pin.seq);
    next();
  };
  return (
    <View style={[layout.row, styles.bar]}>
      <Touch aria-label={`${t.toPinned}: ${text}`} onPress={reveal} style={[layout.fill, styles.words]}>
        <Text size="small" tone="accent" bold numberOfLines={1}>
          {title}
        </Text>
        <Text size="small" numberOfLines={1}>
          {text}
        </Text>
      </Touch>
      {link && host && (
        <Touch role="link" aria-label={t.openSite(host)} hitSlop={8} onPress={() => openLink(link)} style={styles.link}>
          <Text size="small" numberOfLines={1}>
            {host}
          </Text>
        </Touch>
      )}
      <IconButton icon="pin" label={t.pins} onPress={() => overlay.open(<Pins chat={chat} onReveal={onReveal} />)} />
    </View>
  );
});

function Pins({ chat, onReveal }: PinnedBarProps) {
  const [t, overlay, { items, isLoading }] = [useTexts(), useOverlay(), usePins(chat.id)];
  const reveal = ({ event }: MessageRow) => {
    overlay.close();
    if (event) onReveal(event.id, event.seq);
  };
  return (
    <Sheet title={t.pins}>
      {items.map((row) => row.type === "message" && <Pin key={row.key} message={row} onPress={() => reveal(row)} />)}
      {isLoading && <Waiting />}
    </Sheet>
  );
}

function Pin({ message, onPress }: { message: MessageRow; onPress: () => void }) {
  const [t, sender] = [useTexts(), useSender(message.sender)];
  return (
    <ListItem label={summaryOf(t, message)} detail={sender} note={t.format.short(message.atMs)} onPress={onPress} />
  );
}

const useStyles = themed(({ colors }) => ({
  bar: {
    paddingStart: 16,
    paddingEnd: 4,
    paddingVertical: 2,
    borderBottomWidth: 1,
    borderColor: colors.line,
    backgroundColor: colors.panel,
  },
  link: {
    maxWidth: "40%",
    paddingHorizontal: 12,
    paddingVertical: 4,
    borderRadius: 99,
    borderWidth: 1,
    borderColor: colors.controlLine,
  },
  words: { paddingStart: 8, borderStartWidth: 3, borderColor: colors.accent },
}));
