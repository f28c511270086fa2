import { useState, type ReactNode } from "react";
import { ScrollView, View } from "react-native";
import { matches } from "tertulia-client/text";

import { layout, themed } from "../style/theme";
import { Touch } from "../ui/buttons";
import { Field } from "../ui/Field";
import { Text } from "../ui/Text";
import EMOJI from "../vendor/emoji";
import { useTexts } from "../words/context";

const FOUND_MAX = 70;
/** In the same order as the groups in `EMOJI`. */
const GROUPS = ["smileys", "people", "nature", "food", "travel", "activities", "objects", "symbols", "flags"] as const;

type Group = "frequent" | (typeof GROUPS)[number];

/** Each emoji with its English name. */
function entriesOf(group: (typeof GROUPS)[number]) {
  const entries = Object.values(EMOJI)[GROUPS.indexOf(group)].split("|");
  return entries.map((entry) => ({ emoji: entry.split(" ")[0], name: entry.slice(entry.indexOf(" ") + 1) }));
}

interface Props {
  frequent: string[];
  render: (emoji: string[]) => ReactNode;
}

/** All emoji, by group or by name. */
export function EmojiPicker({ frequent, render }: Props) {
  const [t, styles] = [useTexts(), useStyles()];
  const [group, setGroup] = useState<Group>("frequent");
  const [text, setText] = useState("");
  const typed = text.trim();
  const emojiOf = (it: Group) => (it === "frequent" ? frequent : entriesOf(it).map(({ emoji }) => emoji));
  const found = () => {
    const all = GROUPS.flatMap(entriesOf).filter(({ emoji, name }) => emoji === typed || matches(name, typed));
    return all.slice(0, FOUND_MAX).map(({ emoji }) => emoji);
  };
  const shown = typed ? found() : emojiOf(group);
  return (
    <>
      <View style={layout.form}>
        <Field isSearch label={t.searchEmoji} value={text} onChangeText={setText} />
      </View>
      {!typed && (
        <View role="tablist" style={styles.tabs}>
          {(["frequent", ...GROUPS] as const).map((it) => (
            <Touch
              key={it}
              role="tab"
              aria-label={t.emojiGroups[it]}
              aria-selected={it === group}
              onPress={() => setGroup(it)}
              style={[layout.center, styles.tab, it === group && styles.chosen]}
            >
              <Text maxFontSizeMultiplier={1.2}>{emojiOf(it)[0]}</Text>
            </Touch>
          ))}
        </View>
      )}
      <ScrollView key={group} nestedScrollEnabled keyboardShouldPersistTaps="handled" style={styles.grid}>
        {shown.length > 0 ? (
          render(shown)
        ) : (
          <Text tone="quiet" style={[layout.form, layout.centerText]}>
            {t.noResults}
          </Text>
        )}
      </ScrollView>
    </>
  );
}

const useStyles = themed(({ colors }) => ({
  tabs: { flexDirection: "row", marginHorizontal: 12, marginBottom: 4 },
  tab: { flex: 1, minHeight: 40, borderBottomWidth: 2, borderColor: colors.hover },
  chosen: { borderColor: colors.accent },
  grid: { height: 240 },
}));
