import { useState } from "react";
import { View } from "react-native";
import { hasReacted, reactionChoices } from "tertulia-client/views";
import { useClientValue } from "tertulia-react";

import { useBehavior } from "../behavior";
import { part } from "../parts";
import { MEASURES } from "../style/design";
import { layout, themed } from "../style/theme";
import { IconButton, Touch } from "../ui/buttons";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { useMessageActions, type MessageProps } from "./context";
import { EmojiPicker } from "./EmojiPicker";

const QUICK = 6;
const EMOJI =
  "👍 ❤️ 😂 😮 😢 🙏 🎉 😍 😊 😉 😎 🤔 😅 😴 🥳 🤯 😡 🙄 😘 🤗 👀 👎 👏 🙌 👌 💪 🤝 👋 🔥 💯 ✅ ❌ ⭐ 🚀 💔".split(" ");

export const Reactions = part("Reactions", function Reactions({ message }) {
  const [t, styles, { toggleReaction, openMenu }] = [useTexts(), useStyles(), useMessageActions()];
  return (
    <View style={styles.reactions}>
      {message.reactions.map(({ emoji, count, mine }) => (
        <Touch
          key={emoji}
          role="checkbox"
          aria-checked={mine}
          aria-label={t.reaction(emoji, count)}
          disabled={!toggleReaction}
          hitSlop={4}
          onPress={() => toggleReaction?.(message, emoji)}
          onLongPress={() => openMenu(message)}
          style={[layout.row, styles.reaction, mine && styles.mine]}
        >
          <Text numberOfLines={1} style={layout.shrink}>
            {emoji}
          </Text>
          <Text size="small" bold tone={mine ? "accent" : "text"}>
            {count}
          </Text>
        </Touch>
      ))}
    </View>
  );
});

export interface ReactionPickerProps extends MessageProps {
  onPick: (emoji: string) => void;
}

export const ReactionPicker = part("ReactionPicker", function ReactionPicker({ message, onPick }) {
  const [t, styles, { reactions: ofApp }] = [useTexts(), useStyles(), useBehavior()];
  const reactions = useClientValue((client) => {
    const conversation = message.event && client.conversation(message.event.conversation_id);
    return conversation ? reactionChoices(conversation, ofApp) : ofApp;
  });
  const [isOpen, setOpen] = useState(false);
  const offered = reactions ?? EMOJI;
  const grid = (all: string[]) => (
    <View style={styles.picker}>
      {all.map((emoji) => (
        <View key={emoji} style={styles.cell}>
          <Touch
            role="checkbox"
            aria-checked={hasReacted(message, emoji)}
            onPress={() => onPick(emoji)}
            style={[layout.center, styles.choice, hasReacted(message, emoji) && styles.mine]}
          >
            <Text size="display" maxFontSizeMultiplier={1.2}>
              {emoji}
            </Text>
          </Touch>
        </View>
      ))}
      {!isOpen && offered.length > QUICK && (
        <View style={styles.cell}>
          <IconButton icon="plus" label={t.moreReactions} onPress={() => setOpen(true)} style={styles.more} />
        </View>
      )}
    </View>
  );
  if (!isOpen) return grid(offered.slice(0, QUICK));
  return reactions ? grid(reactions) : <EmojiPicker frequent={EMOJI} render={grid} />;
});

const useStyles = themed(({ colors }) => ({
  reactions: { flexDirection: "row", flexWrap: "wrap", gap: 4, paddingVertical: 3, maxWidth: "100%" },
  reaction: {
    gap: 4,
    maxWidth: "100%",
    paddingHorizontal: 8,
    paddingVertical: 3,
    borderRadius: 99,
    borderWidth: 1,
    borderColor: colors.line,
    backgroundColor: colors.raised,
  },
  mine: { borderColor: colors.accent, backgroundColor: colors.mine },
  picker: { flexDirection: "row", flexWrap: "wrap", paddingHorizontal: 8 },
  cell: { width: "14.28%", alignItems: "center", paddingVertical: 2 },
  choice: { width: MEASURES.control, height: MEASURES.control, borderRadius: 99 },
  more: { backgroundColor: colors.hover },
}));
