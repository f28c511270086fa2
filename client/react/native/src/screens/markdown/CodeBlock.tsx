import { Platform, ScrollView, Text as Span, View } from "react-native";
import type { Markdown, MarkdownNode, TokenKind } from "tertulia-client/markdown";

import { useNative } from "../../provider/context";
import { textIn } from "../message/spans";
import { CODE_COLORS, MEASURES } from "../style/design";
import { layout, themed } from "../style/theme";
import { Touch } from "../ui/buttons";
import { Icon } from "../ui/Icon";
import { useOverlay } from "../ui/overlay";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";

/** Code starts at the left in every layout. */
const LEFT_TO_RIGHT = Platform.OS === "web" ? { dir: "ltr" } : { style: { direction: "ltr" as const } };

export function CodeBlock({ node: { value: language, code = "", children } }: { node: MarkdownNode }) {
  const [t, styles, { copyText }, { attempt, toast }] = [useTexts(), useStyles(), useNative(), useOverlay()];
  const copy = () => attempt(() => copyText?.(code).then(() => toast(t.copied)));
  const token = (node: Markdown, key: number) =>
    typeof node === "string" ? (
      node
    ) : (
      <Span key={key} style={styles[node.value as TokenKind]}>
        {textIn(node.children)}
      </Span>
    );
  return (
    <View style={styles.frame}>
      <View style={[layout.row, styles.head]}>
        <Text size="tiny" tone="quiet">
          {language ?? t.markdown.code}
        </Text>
        {copyText && (
          <Touch hitSlop={14} onPress={copy} style={layout.row}>
            <Icon name="copy" size={16} />
            <Text size="tiny" tone="quiet">
              {t.markdown.copyCode}
            </Text>
          </Touch>
        )}
      </View>
      <View {...LEFT_TO_RIGHT}>
        <ScrollView horizontal testID="code" style={styles.scroller}>
          <Text size="small" style={styles.code}>
            {children.map(token)}
          </Text>
        </ScrollView>
      </View>
    </View>
  );
}

const useStyles = themed(({ colors, codeFont, scheme }) => {
  const { keyword, string, type, property } = CODE_COLORS[scheme];
  return {
    keyword: { color: keyword },
    string: { color: string },
    number: { color: type },
    type: { color: type },
    property: { color: property },
    inserted: { color: string },
    deleted: { color: colors.bad },
    comment: { color: colors.quiet, fontStyle: "italic" },
    frame: {
      borderWidth: 1,
      borderColor: colors.line,
      borderRadius: MEASURES.radius,
      overflow: "hidden",
      backgroundColor: colors.panel,
    },
    head: { justifyContent: "space-between", paddingHorizontal: 10, paddingVertical: 8, backgroundColor: colors.hover },
    scroller: { flexGrow: 0 },
    code: { padding: 10, fontFamily: codeFont, textAlign: "left" },
  };
});
