import { useMemo } from "react";
import { ScrollView, View } from "react-native";
import { approvalText, toolDetails, type ShownApproval, type ToolBlock } from "tertulia-client/views";
import { useClientValue } from "tertulia-react";

import type { MessageProps } from "../message/context";
import { part } from "../parts";
import { MEASURES } from "../style/design";
import { themed } from "../style/theme";
import { Button } from "../ui/buttons";
import { Icon } from "../ui/Icon";
import { alignment, Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { Fold, Spinner } from "./Fold";
import { useAnswerRequest } from "./requests";
import { StoredPart } from "./StoredPart";

export interface ToolCallProps extends MessageProps {
  /** Its `title`, `state`, `part` and `approval`. */
  block: ToolBlock;
}

const ICONS = {
  waiting: { name: "clock" },
  done: { name: "check", tone: "good" },
  failed: { name: "warning", tone: "bad" },
  denied: { name: "block" },
  unfinished: { name: "close" },
} as const;

export const ToolCall = part("ToolCall", function ToolCall({ message, block }) {
  const [t, styles, { title, state, staysOpen, approval }] = [useTexts(), useStyles(), block];
  const icon = state === "running" ? <Spinner /> : <Icon {...ICONS[state]} size={16} />;
  return (
    <View style={[styles.card, staysOpen && styles.asking]}>
      <Fold
        message={message}
        title={title || t.answer.tool}
        detail={t.toolStates[state]}
        icon={icon}
        staysOpen={staysOpen}
      >
        <Details block={block} />
        {block.isStored && <StoredPart message={message} />}
      </Fold>
      {approval && <Approval message={message} approval={approval} />}
    </View>
  );
});

function Details({ block }: { block: ToolBlock }) {
  const [t, styles] = [useTexts(), useStyles()];
  return useMemo(() => toolDetails(block), [block]).map(({ label, text }) => (
    <View key={label}>
      <Text size="tiny" tone="quiet">
        {t.answer[label]}
      </Text>
      <ScrollView nestedScrollEnabled alwaysBounceVertical={false} style={!block.staysOpen && styles.limited}>
        <Text selectable size="small" tone={label === "error" ? "bad" : "text"} style={styles.value}>
          {text}
        </Text>
      </ScrollView>
    </View>
  ));
}

function Approval({ message, approval }: MessageProps & { approval: ShownApproval }) {
  const [t, styles, { send, isPending }] = [useTexts(), useStyles(), useAnswerRequest(message)];
  const text = useClientValue((client) => approvalText(client, t, approval));
  const button = (approved: boolean) => (
    <View style={styles.button}>
      <Button
        kind={approved ? "primary" : "secondary"}
        label={approved ? t.answer.approve : t.answer.deny}
        disabled={isPending || !approval.canDecide}
        onPress={() => send((answers, conversation) => answers.decide(conversation, approval.request, approved))}
      />
    </View>
  );
  return (
    <View style={styles.approval}>
      <Text aria-live="polite" size="small" tone={approval.isAsked ? "text" : "quiet"} bold={approval.isAsked}>
        {text}
      </Text>
      {approval.isAsked && (
        <View style={styles.buttons}>
          {button(false)}
          {button(true)}
        </View>
      )}
    </View>
  );
}

const useStyles = themed((theme) => ({
  card: {
    paddingHorizontal: 10,
    borderWidth: 1,
    borderColor: theme.colors.line,
    borderRadius: MEASURES.radius,
    backgroundColor: theme.colors.panel,
  },
  limited: { maxHeight: 240 },
  asking: { borderColor: theme.colors.markedLine },
  value: { fontFamily: theme.codeFont, textAlign: alignment(theme, false), writingDirection: "ltr" },
  approval: { gap: 8, paddingBottom: 10 },
  buttons: { flexDirection: "row", flexWrap: "wrap", gap: 8 },
  button: { flexGrow: 1 },
}));
