import { useState } from "react";
import { Linking, View } from "react-native";
import { useClient, useFile } from "tertulia-react";

import { useNative } from "../../provider/context";
import { part } from "../parts";
import { MEASURES } from "../style/design";
import { layout, themed } from "../style/theme";
import { Touch } from "../ui/buttons";
import { Icon } from "../ui/Icon";
import { useOverlay } from "../ui/overlay";
import { Loading } from "../ui/states";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { useMessageActions, type MessageProps } from "./context";
import type { ShownFile } from "./files";
import { UploadProgress } from "./UploadProgress";

export interface AttachmentProps extends MessageProps {
  file: ShownFile;
}

/** A file that is no photo. It is downloaded when it is pressed. */
export const Attachment = part("Attachment", function Attachment({ message, file }) {
  const [t, styles, actions] = [useTexts(), useStyles(), useMessageActions()];
  const [{ files }, { openFile }, { attempt }] = [useClient(), useNative(), useOverlay()];
  const { progress } = useFile(message, file.index, { enabled: false });
  const [isOpening, setOpening] = useState(false);
  const size = t.format.size(file.size_bytes);
  const open = async () => {
    const { event } = message;
    if (!event || !files || isOpening) return;
    setOpening(true);
    await attempt(async () =>
      openFile
        ? openFile({ ...file, uri: await files.uri(event, file.index) })
        : Linking.openURL(await files.link(event, file.index)),
    );
    setOpening(false);
  };
  return (
    <View style={[layout.row, styles.file]}>
      <Touch
        aria-label={`${t.file}, ${file.name}, ${size}`}
        aria-busy={isOpening}
        onPress={open}
        onLongPress={() => actions.openMenu(message)}
        style={[layout.row, layout.shrink]}
      >
        <View style={[layout.center, styles.icon]}>{isOpening ? <Loading /> : <Icon name="file" tone="accent" />}</View>
        <View style={styles.words}>
          <Text numberOfLines={1} ellipsizeMode="middle">
            {file.name}
          </Text>
          <Text size="tiny" tone="quiet">
            {size}
          </Text>
        </View>
      </Touch>
      {progress !== null && message.state === "pending" && <UploadProgress message={message} progress={progress} />}
    </View>
  );
});

const useStyles = themed(({ colors, bubbleRadius }) => ({
  file: { padding: 6, borderRadius: Math.max(0, bubbleRadius - 3), backgroundColor: colors.hover },
  icon: {
    width: MEASURES.control,
    height: MEASURES.control,
    borderRadius: MEASURES.radius,
    backgroundColor: colors.panel,
  },
  words: { flexShrink: 1, paddingStart: 4, paddingEnd: 8 },
}));
