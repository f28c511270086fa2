import { Image } from "expo-image";
import { View } from "react-native";
import { fileLabelOf, type ShownFile } from "tertulia-client/views";
import { useFile } from "tertulia-react";

import { installed } from "../../provider/expo/installed";
import { part } from "../parts";
import { layout, themed } from "../style/theme";
import { Touch } from "../ui/buttons";
import { MediaIcon } from "../ui/Icon";
import { Loading } from "../ui/states";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { joined } from "../words/sentences";
import { useMessageActions, type MessageProps } from "./context";
import { safePlaceholder } from "./files";
import { useOpening } from "./opening";
import { UploadProgress } from "./UploadProgress";

export interface VideoProps extends MessageProps {
  /** The video, with its `thumbnail` if it has one. */
  file: ShownFile;
  width: number;
  height: number;
}

/** Only the thumbnail is downloaded before the user asks for the video. */
export function Thumbnail({ message, file: { index, thumbnail } }: MessageProps & { file: ShownFile }) {
  const { uri } = useFile(message, thumbnail?.index ?? index, { enabled: !!thumbnail });
  return (
    <Image
      source={thumbnail && uri ? { uri } : null}
      cachePolicy="memory"
      recyclingKey={`${message.key}-${index}`}
      placeholder={safePlaceholder(thumbnail?.placeholder)}
      placeholderContentFit="cover"
      accessibilityLabel=""
      style={layout.cover}
    />
  );
}

export const Video = part("Video", function Video({ message, file, width, height }) {
  const [t, styles, actions] = [useTexts(), useStyles(), useMessageActions()];
  const { progress } = useFile(message, file.index, { enabled: false });
  const { open, isOpening } = useOpening(message, file);
  const isUploading = progress !== null && message.state === "pending";
  return (
    <View style={[layout.center, styles.video, { width, height }]}>
      <Touch
        aria-label={joined([fileLabelOf(t, file), t.format.size(file.size_bytes)])}
        onPress={installed.video ? () => actions.openPhoto(message, file.index) : open}
        onLongPress={() => actions.openMenu(message)}
        style={[layout.cover, layout.center]}
      >
        <Thumbnail message={message} file={file} />
        {!isUploading && (
          <View style={[layout.center, styles.disc]}>
            {isOpening ? <Loading /> : <MediaIcon name="play" tone="text" />}
          </View>
        )}
        <Text size="tiny" maxFontSizeMultiplier={1.2} style={styles.length}>
          {file.duration_ms ? t.format.length(file.duration_ms) : t.format.size(file.size_bytes)}
        </Text>
      </Touch>
      {isUploading && <UploadProgress message={message} progress={progress} />}
    </View>
  );
});

const useStyles = themed(({ colors, bubbleRadius }) => ({
  video: { borderRadius: Math.max(0, bubbleRadius - 3), overflow: "hidden", backgroundColor: colors.line },
  disc: { width: 48, height: 48, borderRadius: 99, backgroundColor: colors.raised },
  length: {
    position: "absolute",
    start: 6,
    top: 6,
    paddingHorizontal: 7,
    paddingVertical: 2,
    borderRadius: 10,
    overflow: "hidden",
    backgroundColor: colors.raised,
  },
}));
