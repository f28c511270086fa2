import { useMemo, useState } from "react";
import { View, type GestureResponderEvent } from "react-native";
import { fileLabelOf, type ShownFile } from "tertulia-client/views";
import { useClient, useFile } from "tertulia-react";

import { part } from "../parts";
import { MEASURES } from "../style/design";
import { layout, themed, useTheme } from "../style/theme";
import { PlayButton, Touch } from "../ui/buttons";
import { useOverlay } from "../ui/overlay";
import { Loading } from "../ui/states";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { errorText, joined } from "../words/sentences";
import { Bars } from "../voice/Bars";
import { useVoiceOptions } from "../voice/options";
import { nextRate, seek, togglePlayback, usePlayback, type Track } from "../voice/playback";
import { decodeWaveform, resampled } from "../voice/waveform";
import { useMessageActions, type MessageProps } from "./context";
import { usePhotosWidth } from "./Photo";
import { UploadProgress } from "./UploadProgress";

const BARS = 36;
const STEP_MS = 5_000;

export interface VoiceProps extends MessageProps {
  /** A voice message, or another audio file. */
  file: ShownFile;
}

function useTrack({ message: { key, event, uploads }, file: { index } }: VoiceProps): Track {
  const [t, { files }, { toast }] = [useTexts(), useClient(), useOverlay()];
  const options = useVoiceOptions();
  return {
    messageKey: key,
    index,
    async load() {
      const uri = event ? await files?.uri(event, index) : uploads?.[index]?.uri;
      return uri ?? Promise.reject({ code: "file_missing" });
    },
    failed: (error) => toast(errorText(t, error)),
    options,
  };
}

export const Voice = part("Voice", function Voice({ message, file }) {
  const [t, styles, { isRtl }, actions] = [useTexts(), useStyles(), useTheme(), useMessageActions()];
  const track = useTrack({ message, file });
  const playback = usePlayback(track);
  const { progress } = useFile(message, file.index, { enabled: false });
  const levels = useMemo(() => resampled(decodeWaveform(file.waveform), BARS), [file.waveform]);
  const [width, setWidth] = useState(1);
  const [positionMs, durationMs] = [playback?.positionMs ?? 0, playback?.durationMs || file.duration_ms || 0];
  const seekTo = (ms: number) => seek(track, Math.min(durationMs, Math.max(0, ms)));
  const seekToFinger = ({ nativeEvent }: GestureResponderEvent) => {
    // In a browser the event is a click, which has `offsetX` instead.
    const share = (nativeEvent.locationX ?? (nativeEvent as unknown as MouseEvent).offsetX ?? 0) / width;
    seekTo((isRtl ? 1 - share : share) * durationMs);
  };
  const isPlaying = playback?.state === "playing";
  return (
    <View style={[layout.row, styles.voice, { width: usePhotosWidth() }]}>
      {progress !== null && message.state === "pending" ? (
        <UploadProgress message={message} progress={progress} />
      ) : playback?.state === "loading" ? (
        <Touch aria-label={t.cancel} onPress={() => togglePlayback(track)} style={styles.loading}>
          <Loading />
        </Touch>
      ) : (
        <PlayButton
          isPlaying={isPlaying}
          label={`${isPlaying ? t.pause : t.play}, ${fileLabelOf(t, file)}`}
          onPress={() => togglePlayback(track)}
        />
      )}
      <View style={[layout.fill, styles.track]}>
        <Touch
          role="slider"
          aria-label={t.playbackPosition}
          aria-valuemin={0}
          aria-valuemax={Math.round(durationMs)}
          aria-valuenow={Math.round(positionMs)}
          aria-valuetext={t.format.length(positionMs)}
          accessibilityActions={[{ name: "increment" }, { name: "decrement" }]}
          onAccessibilityAction={({ nativeEvent }) =>
            seekTo(positionMs + (nativeEvent.actionName === "increment" ? STEP_MS : -STEP_MS))
          }
          onLayout={({ nativeEvent }) => setWidth(nativeEvent.layout.width)}
          onPress={seekToFinger}
          onLongPress={() => actions.openMenu(message)}
          style={styles.bars}
        >
          <Bars levels={levels} played={durationMs && positionMs / durationMs} />
        </Touch>
        <Text size="tiny" tone="quiet" numberOfLines={1}>
          {joined(
            [
              (playback || durationMs) && t.format.length(playback ? positionMs : durationMs),
              !file.waveform && file.name,
            ],
            " · ",
          )}
        </Text>
      </View>
      {playback && (
        <Touch aria-label={`${t.playbackSpeed}, ${playback.rate}×`} hitSlop={10} onPress={nextRate} style={styles.rate}>
          <Text size="tiny" bold maxFontSizeMultiplier={1.2} style={layout.centerText}>
            {playback.rate}×
          </Text>
        </Touch>
      )}
    </View>
  );
});

const useStyles = themed(({ colors }) => ({
  voice: { maxWidth: "100%", paddingHorizontal: 6, paddingTop: 6 },
  loading: { width: MEASURES.control, height: MEASURES.control },
  track: { paddingHorizontal: 4 },
  bars: { paddingVertical: 3 },
  rate: { minWidth: 40, paddingVertical: 4, borderRadius: 99, backgroundColor: colors.hover },
}));
