import { Image } from "expo-image";
import { useMemo, useRef, useState } from "react";
import { Animated, StatusBar, StyleSheet, View, useWindowDimensions } from "react-native";
import { useSafeAreaInsets } from "react-native-safe-area-context";
import { Gallery, fitContainer, type GalleryRefType } from "react-native-zoom-toolkit";
import { filesOf, summaryOf, type ShownFile } from "tertulia-client/views";
import { useFile } from "tertulia-react";

import { useNative } from "../../provider/context";
import { part } from "../parts";
import { COLORS } from "../style/design";
import { ThemeContext, layout, useTheme } from "../style/theme";
import { IconButton, PlayButton } from "../ui/buttons";
import { useEntrance } from "../ui/motion";
import { useOverlay } from "../ui/overlay";
import { Loading } from "../ui/states";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { errorText, useSender } from "../words/sentences";
import type { MessageProps } from "./context";
import { attachmentOf, isVisual, kindOf, ratioOf, safePlaceholder } from "./files";
import { Thumbnail } from "./Video";
import { VideoPlayer } from "./VideoPlayer";

export interface MediaItem extends MessageProps {
  file: ShownFile;
}

export interface PhotoViewerProps extends MessageProps {
  /** The photo or video to open at, by its index among the message's files. */
  index: number;
  /** All that the user can swipe through; by default those of the message. */
  items?: MediaItem[];
  onClose: () => void;
}

export const mediaOf = (message: MessageProps["message"]): MediaItem[] =>
  [
    ...filesOf(message).map((file) => ({ message, file })),
    ...(message.shownAnswer?.blocks ?? []).flatMap((block) => attachmentOf(message, block) ?? []),
  ].filter(({ file }) => isVisual(file));

function VideoPage(item: MediaItem) {
  return (
    <View style={fitContainer(ratioOf(item.file), useWindowDimensions())}>
      <Thumbnail {...item} />
    </View>
  );
}

const renderPage = (item: MediaItem) => (kindOf(item.file) === "video" ? <VideoPage {...item} /> : <Page {...item} />);

function Page({ message, file }: MediaItem) {
  const { uri, isLoading } = useFile(message, file.index);
  const [ratio, setRatio] = useState(ratioOf(file));
  return (
    <View style={fitContainer(ratio, useWindowDimensions())}>
      <Image
        source={uri ? { uri } : null}
        cachePolicy="memory"
        contentFit="contain"
        allowDownscaling={false}
        placeholder={safePlaceholder(file.placeholder)}
        placeholderContentFit="cover"
        onLoad={({ source }) => setRatio(ratioOf({ ...file, ...source }))}
        accessibilityLabel={file.name}
        style={layout.cover}
      />
      {isLoading && <Loading />}
    </View>
  );
}

export const PhotoViewer = part("PhotoViewer", function PhotoViewer({ message: opened, index, items, onClose }) {
  const [t, theme, insets, { attempt }, { openFile, shareFile = openFile }] = [
    useTexts(),
    useTheme(),
    useSafeAreaInsets(),
    useOverlay(),
    useNative(),
  ];
  const dark = useMemo(() => ({ ...theme, colors: COLORS.dark }), [theme]);
  const photos = useMemo(() => items ?? mediaOf(opened), [items, opened]);
  const first = photos.findIndex(
    (it) =>
      it.message.key === opened.key && (!opened.answer || it.message.seq === opened.seq) && it.file.index === index,
  );
  const [at, setAt] = useState(first);
  const { message, file } = photos[at];
  const isVideo = kindOf(file) === "video";
  // Only the video that the user has opened starts by itself.
  const [playsAt, setPlaysAt] = useState(first);
  const isPlaying = isVideo && playsAt === at;
  const { uri, error } = useFile(message, file.index, { enabled: !isVideo });
  const gallery = useRef<GalleryRefType>(null);
  const paddingHorizontal = Math.max(insets.left, insets.right, 4);
  return (
    <ThemeContext value={dark}>
      <Animated.View role="dialog" aria-label={isVideo ? t.video : t.photo} style={[styles.viewer, useEntrance()]}>
        <StatusBar barStyle="light-content" />
        <View style={layout.cover} collapsable={false}>
          <Gallery
            ref={gallery}
            data={photos}
            renderItem={renderPage}
            initialIndex={first}
            windowSize={3}
            rtl={theme.isRtl}
            onIndexChange={setAt}
            onSwipe={(direction) => direction === "down" && onClose()}
          />
        </View>
        <View style={[layout.row, styles.bar, { paddingTop: insets.top + 8, paddingHorizontal }]}>
          <IconButton icon="close" tone="text" label={t.close} onPress={onClose} />
          <View style={layout.fill}>
            <Text bold numberOfLines={1}>
              {useSender(message.sender)}
            </Text>
            <Text size="small" tone="quiet" numberOfLines={1}>
              {t.format.exact(message.atMs)}
            </Text>
          </View>
          {shareFile && uri !== null && (
            <IconButton
              icon="share"
              tone="text"
              label={t.share}
              onPress={() => attempt(() => shareFile({ ...file, uri }))}
            />
          )}
        </View>
        {isPlaying ? (
          <View style={styles.player}>
            <VideoPlayer message={message} file={file} />
          </View>
        ) : (
          isVideo && <PlayButton label={t.play} onPress={() => setPlaysAt(at)} style={styles.play} />
        )}
        <View style={[styles.bar, { paddingBottom: insets.bottom + 8, paddingHorizontal }]}>
          {!!(error || message.text) && (
            <Text numberOfLines={3} style={[layout.form, layout.centerText]}>
              {error ? errorText(t, error) : summaryOf(t, message)}
            </Text>
          )}
          {photos.length > 1 && (
            <View style={[layout.row, layout.center]}>
              <IconButton
                icon="back"
                tone="text"
                label={t.previous}
                disabled={at === 0}
                onPress={() => gallery.current?.setIndex(at - 1)}
              />
              <Text size="small" aria-live="polite">
                {t.position(at + 1, photos.length)}
              </Text>
              <IconButton
                icon="next"
                tone="text"
                label={t.next}
                disabled={at === photos.length - 1}
                onPress={() => gallery.current?.setIndex(at + 1)}
              />
            </View>
          )}
        </View>
      </Animated.View>
    </ThemeContext>
  );
});

const styles = StyleSheet.create({
  viewer: { flex: 1, justifyContent: "space-between", backgroundColor: "#000" },
  player: { flex: 1, backgroundColor: "#000" },
  play: { alignSelf: "center", width: 64, height: 64 },
  bar: { paddingVertical: 8, backgroundColor: "#000a" },
});
