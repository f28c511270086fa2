import { Image } from "expo-image";
import { useCallback, useMemo, useRef, useState } from "react";
import { Animated, StatusBar, StyleSheet, View, useWindowDimensions } from "react-native";
import { useSafeAreaInsets } from "react-native-safe-area-context";
import { Gallery, fitContainer, type GalleryRefType } from "react-native-zoom-toolkit";
import { useFile } from "tertulia-react";

import { useNative } from "../../provider/context";
import { part } from "../parts";
import { COLORS } from "../style/design";
import { ThemeContext, layout, useTheme } from "../style/theme";
import { IconButton } from "../ui/buttons";
import { useEntrance } from "../ui/motion";
import { useOverlay } from "../ui/overlay";
import { Loading } from "../ui/states";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { errorText, summaryOf, useSender } from "../words/sentences";
import type { MessageProps } from "./context";
import { filesOf, isPhoto, ratioOf, safePlaceholder, type ShownFile } from "./files";

export interface PhotoViewerProps extends MessageProps {
  /** Among the message's files. */
  index: number;
  onClose: () => void;
}

function Page({ message, file }: MessageProps & { file: ShownFile }) {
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

export const PhotoViewer = part("PhotoViewer", function PhotoViewer({ message, index, onClose }) {
  const [t, theme, insets, { attempt }, { openFile }] = [
    useTexts(),
    useTheme(),
    useSafeAreaInsets(),
    useOverlay(),
    useNative(),
  ];
  const dark = useMemo(() => ({ ...theme, colors: COLORS.dark }), [theme]);
  const photos = useMemo(() => filesOf(message).filter(isPhoto), [message]);
  const first = photos.findIndex((it) => it.index === index);
  const [at, setAt] = useState(first);
  const { uri, error } = useFile(message, photos[at]?.index ?? index);
  const gallery = useRef<GalleryRefType>(null);
  const page = useCallback((file: ShownFile) => <Page message={message} file={file} />, [message]);
  const paddingHorizontal = Math.max(insets.left, insets.right, 4);
  return (
    <ThemeContext value={dark}>
      <Animated.View role="dialog" aria-label={t.photo} style={[styles.viewer, useEntrance()]}>
        <StatusBar barStyle="light-content" />
        <View style={layout.cover} collapsable={false}>
          <Gallery
            ref={gallery}
            data={photos}
            renderItem={page}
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
          {openFile && uri !== null && (
            <IconButton
              icon="share"
              tone="text"
              label={t.share}
              onPress={() => attempt(() => openFile({ ...photos[at], uri }))}
            />
          )}
        </View>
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
  bar: { paddingVertical: 8, backgroundColor: "#000a" },
});
