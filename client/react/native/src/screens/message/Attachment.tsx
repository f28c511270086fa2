import { View } from "react-native";
import { type ShownFile } from "tertulia-client/views";
import { useFile } from "tertulia-react";

import { installed } from "../../provider/expo/installed";
import { part } from "../parts";
import { MEASURES } from "../style/design";
import { layout, themed } from "../style/theme";
import { Touch } from "../ui/buttons";
import { Icon } from "../ui/Icon";
import { Loading } from "../ui/states";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { useMessageActions, type MessageProps } from "./context";
import { kindOf } from "./files";
import { useOpening } from "./opening";
import { UploadProgress } from "./UploadProgress";
import { Voice } from "./Voice";

export interface AttachmentProps extends MessageProps {
  /** Any file but a photo or a video. */
  file: ShownFile;
}

export const Attachment = part("Attachment", function Attachment(props) {
  const isPlayable = installed.audio && ["voice", "audio"].includes(kindOf(props.file));
  return isPlayable ? <Voice {...props} /> : <FileRow {...props} />;
});

/** A file that is downloaded when the user presses it. */
function FileRow({ message, file }: AttachmentProps) {
  const [t, styles, actions] = [useTexts(), useStyles(), useMessageActions()];
  const { progress } = useFile(message, file.index, { enabled: false });
  const { open, isOpening } = useOpening(message, file);
  const size = t.format.size(file.size_bytes);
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
}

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
