// An answer's sources and files. Their addresses are only opened, never fetched.

import { View } from "react-native";
import type { FileBlock, Reference } from "tertulia-client/views";

import { Attachment } from "../message/Attachment";
import { useMessageActions, type MessageProps } from "../message/context";
import { attachmentOf, isVisual } from "../message/files";
import { Photos } from "../message/Photo";
import { layout } from "../style/theme";
import { Touch } from "../ui/buttons";
import { Icon } from "../ui/Icon";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { joined } from "../words/sentences";
import { Fold } from "./Fold";

const ROW = [layout.row, { minHeight: 36 }];

function ReferenceRow({ title, url, host }: Reference) {
  const { openLink } = useMessageActions();
  const detail = host !== title && host;
  const content = (
    <>
      <Icon name={url ? "link" : "file"} size={16} />
      <View style={layout.shrink}>
        <Text size="small" tone={url ? "accent" : "text"}>
          {title}
        </Text>
        {!!detail && (
          <Text size="tiny" tone="quiet">
            {detail}
          </Text>
        )}
      </View>
    </>
  );
  if (!url) return <View style={ROW}>{content}</View>;
  return (
    <Touch role="link" aria-label={joined([title, detail])} hitSlop={4} onPress={() => openLink(url)} style={ROW}>
      {content}
    </Touch>
  );
}

export function Sources({ message, sources }: MessageProps & { sources: Reference[] }) {
  return (
    <Fold message={message} title={useTexts().sources(sources.length)}>
      {sources.map((source) => (
        <ReferenceRow key={source.url ?? source.title} {...source} />
      ))}
    </Fold>
  );
}

export function AnswerFile({ message, block }: MessageProps & { block: FileBlock }) {
  const [t, stored] = [useTexts(), attachmentOf(message, block)];
  if (!stored) return <ReferenceRow title={block.title || t.file} url={block.url} host={block.host} />;
  return isVisual(stored.file) ? <Photos message={stored.message} files={[stored.file]} /> : <Attachment {...stored} />;
}
