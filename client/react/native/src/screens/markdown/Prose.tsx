import { createContext, memo, useContext } from "react";
import type { Markdown, MarkdownNode } from "tertulia-client/markdown";

import { startsRightToLeft, textIn, useSpans } from "../message/spans";
import { useTheme } from "../style/theme";
import { alignment, Text, type TextProps } from "../ui/Text";

/** Opens the message's menu. The blocks do not get the message, which changes with each delta. */
export const OpenMenuContext = createContext<(() => void) | undefined>(undefined);

export const nodesOf = ({ children }: MarkdownNode) => children.filter((child) => typeof child !== "string");

/** Whether the text runs against the layout's direction. */
export const useIsReversed = (nodes: Markdown[]) => useTheme().isRtl !== startsRightToLeft(textIn(nodes));

interface ProseProps extends TextProps {
  nodes: Markdown[];
  /** `left`, `center` or `right`. By default, the side on which the text starts. */
  align?: string;
}

/** The text of a paragraph, a heading or a cell. */
export const Prose = memo(function Prose({ nodes, align, style, ...props }: ProseProps) {
  const [theme, text] = [useTheme(), textIn(nodes)];
  const span = useSpans(text, useContext(OpenMenuContext));
  const textAlign = align === "center" ? align : alignment(theme, align ? align === "right" : startsRightToLeft(text));
  return (
    <Text {...props} style={[{ textAlign }, style]}>
      {nodes.map(span)}
    </Text>
  );
});
