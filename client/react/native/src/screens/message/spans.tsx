// The inside of a paragraph, for what people type and for Markdown.

import type { ReactNode } from "react";
import { Text as Span, type TextStyle } from "react-native";
import type { Markdown } from "tertulia-client/markdown";
import { hasRightToLeft } from "tertulia-client/views";
import { useClientValue } from "tertulia-react";

import { themed } from "../style/theme";
import { boldStyle } from "../ui/Text";
import { useMessageActions, type MessageProps } from "./context";

export const startsRightToLeft = (text: string) => hasRightToLeft(/\p{L}/u.exec(text)?.[0] ?? "");

export const textIn = (nodes: Markdown[]): string =>
  nodes.map((node) => (typeof node === "string" ? node : textIn(node.children))).join("");

export function useMentioned({ event }: MessageProps["message"]) {
  return useClientValue((client) => [
    ...(event?.mentions ?? []).map((id) => client.nameOf(id) || id),
    ...(event?.mentions_all ? ["all"] : []),
  ]);
}

/** Returns a function that draws an inline node of `text`. */
export function useSpans(text: string, onLongPress?: () => void) {
  const styles: Partial<Record<string, TextStyle>> = useStyles();
  const { openLink } = useMessageActions();
  return function span(node: Markdown, key: number): ReactNode {
    if (typeof node === "string") return node;
    const link = node.tag === "a" && { role: "link" as const, onPress: () => openLink(node.value ?? ""), onLongPress };
    // Isolate a link in right-to-left text, or the digit groups of a phone number would be drawn in reverse order.
    const isIsolated = link && hasRightToLeft(text) && !hasRightToLeft(textIn(node.children));
    return (
      <Span key={key} style={styles[node.tag]} {...link}>
        {isIsolated && "\u2066"}
        {node.children.map(span)}
        {isIsolated && "\u2069"}
      </Span>
    );
  };
}

const useStyles = themed((theme) => ({
  strong: boldStyle(theme),
  em: { fontStyle: "italic" },
  del: { textDecorationLine: "line-through" },
  a: { color: theme.colors.accent, textDecorationLine: "underline" },
  mention: { color: theme.colors.accent, ...boldStyle(theme) },
  code: { fontFamily: theme.codeFont, fontSize: 14 * theme.textScale, backgroundColor: theme.colors.hover },
}));
