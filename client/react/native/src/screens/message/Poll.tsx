import { useState } from "react";
import { View } from "react-native";
import { pollTexts, votersText, type Poll as PollState, type PollOption } from "tertulia-client/views";
import { useClientValue } from "tertulia-react";

import { part } from "../parts";
import { MEASURES } from "../style/design";
import { layout, themed } from "../style/theme";
import { Touch } from "../ui/buttons";
import { Icon } from "../ui/Icon";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { useMessageActions, type MessageProps } from "./context";

export interface PollProps extends MessageProps {
  /** The question, the options and the result. */
  poll: PollState;
}

export const Poll = part("Poll", function Poll({ message, poll }) {
  const [t, styles, actions] = [useTexts(), useStyles(), useMessageActions()];
  // The state names its message, because lists recycle their rows.
  const [unfoldedKey, setUnfoldedKey] = useState<string>();
  const showsVoters = unfoldedKey === message.key;
  const { status, note } = pollTexts(t, poll);
  const hasVoters = poll.voterCount > 0;
  const mayVote = actions.mayVote?.(message) ?? false;
  return (
    <View testID="poll" style={styles.poll}>
      <Text bold>{poll.question}</Text>
      <Text size="small" tone="quiet">
        {status}
      </Text>
      {poll.options.map((option, index) => (
        <View key={option.reaction}>
          <Touch
            role={poll.multiple ? "checkbox" : "radio"}
            aria-label={`${option.text}, ${t.votes(option.count)}`}
            aria-checked={option.isChosen}
            aria-disabled={!mayVote}
            onPress={() => mayVote && actions.vote?.(message, index)}
            onLongPress={() => actions.openMenu(message)}
            style={styles.option}
          >
            <View
              style={[
                styles.mark,
                poll.multiple && styles.square,
                option.isChosen ? styles.chosen : !mayVote && styles.unseen,
              ]}
            >
              {option.isChosen && <Icon name="check" size={14} tone="onAccent" />}
            </View>
            <Text style={layout.fill}>{option.text}</Text>
            <Text bold>{option.count}</Text>
            <View style={[styles.share, { width: `${option.share * 100}%` }]} />
          </Touch>
          {showsVoters && option.count > 0 && <Voters option={option} />}
        </View>
      ))}
      {!!note && (
        <Text size="small" tone="quiet">
          {note}
        </Text>
      )}
      {/* It keeps its room without votes, or the first vote would move the options under a finger. */}
      {poll.listsVoters && (
        <Touch
          hitSlop={8}
          disabled={!hasVoters}
          aria-hidden={!hasVoters}
          onPress={() => setUnfoldedKey(showsVoters ? undefined : message.key)}
          style={[styles.more, !hasVoters && styles.unseen]}
        >
          <Text size="small" tone="accent" bold>
            {showsVoters ? t.hideVotes : t.showVotes}
          </Text>
        </Touch>
      )}
    </View>
  );
});

function Voters({ option }: { option: PollOption }) {
  const t = useTexts();
  return (
    <Text size="small" tone="quiet" style={useStyles().voters}>
      {useClientValue((client) => votersText(client, t, option))}
    </Text>
  );
}

const useStyles = themed(({ colors }) => ({
  poll: { gap: 4 },
  option: {
    minHeight: MEASURES.control,
    flexDirection: "row",
    alignItems: "center",
    gap: 8,
    paddingVertical: 6,
    borderRadius: MEASURES.radiusSmall,
    overflow: "hidden",
    backgroundColor: colors.hover,
    paddingHorizontal: 8,
  },
  mark: {
    width: 20,
    height: 20,
    alignItems: "center",
    justifyContent: "center",
    borderRadius: 10,
    borderWidth: 1.5,
    borderColor: colors.controlLine,
  },
  square: { borderRadius: 4 },
  chosen: { borderColor: colors.accent, backgroundColor: colors.accent },
  unseen: { opacity: 0 },
  share: { position: "absolute", start: 0, bottom: 0, height: 3, backgroundColor: colors.accent },
  voters: { paddingStart: 36, paddingVertical: 2 },
  more: { alignSelf: "flex-start", paddingVertical: 6 },
}));
