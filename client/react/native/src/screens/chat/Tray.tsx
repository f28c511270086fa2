import { Image } from "expo-image";
import { ScrollView, View } from "react-native";
import { isPhotoFile } from "tertulia-client/views";
import type { Composer as Draft, ComposerFile } from "tertulia-react";

import { FileIcon } from "../message/FileIcon";
import { layout, themed } from "../style/theme";
import { Touch } from "../ui/buttons";
import { Icon, MediaIcon } from "../ui/Icon";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";

/** The files that will go with the draft. */
export function Tray({ draft }: { draft: Draft }) {
  const [t, styles] = [useTexts(), useStyles()];
  return (
    <ScrollView horizontal keyboardShouldPersistTaps="always" contentContainerStyle={styles.tray}>
      {draft.files.map((file, index) => (
        <Touch key={index} aria-label={t.remove(file.name)} onPress={() => draft.removeFile(file)} style={styles.tile}>
          <Tile file={file} />
          <View style={[styles.mark, styles.remove]}>
            <Icon name="close" size={14} tone="text" />
          </View>
        </Touch>
      ))}
    </ScrollView>
  );
}

function Tile({ file }: { file: ComposerFile }) {
  const [t, styles] = [useTexts(), useStyles()];
  const picture: ComposerFile = file.thumbnail ?? file;
  if (!picture.uri || !isPhotoFile(picture))
    return (
      <>
        <FileIcon file={file} tone="accent" />
        <Text size="tiny" numberOfLines={1} maxFontSizeMultiplier={1.2}>
          {file.waveform ? t.format.length(file.duration_ms ?? 0) : file.name}
        </Text>
      </>
    );
  return (
    <>
      <Image source={{ uri: picture.uri }} cachePolicy="none" accessibilityLabel="" style={layout.cover} />
      {file.thumbnail && (
        <View style={styles.mark}>
          <MediaIcon name="video" size={14} tone="text" />
        </View>
      )}
    </>
  );
}

const useStyles = themed(({ colors }) => ({
  tray: { gap: 6, paddingHorizontal: 10, paddingTop: 10 },
  tile: {
    width: 76,
    height: 76,
    padding: 6,
    gap: 2,
    justifyContent: "flex-end",
    borderRadius: 13,
    overflow: "hidden",
    backgroundColor: colors.hover,
  },
  mark: { alignSelf: "flex-start", padding: 4, borderRadius: 99, backgroundColor: colors.raised },
  remove: { position: "absolute", top: 4, end: 4 },
}));
