import { useEffect, useRef, useState } from "react";
import { Platform, View, type GestureResponderEvent } from "react-native";
import type { NewFile } from "tertulia-client";

import type { Libraries } from "../../provider/expo/installed";
import { MEASURES } from "../style/design";
import { layout, themed, useTheme } from "../style/theme";
import { IconButton } from "../ui/buttons";
import { Icon, MediaIcon } from "../ui/Icon";
import { useOverlay } from "../ui/overlay";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { Bars } from "./Bars";
import { useRecording, type Progress } from "./recording";

/** A shorter press is a tap, after which the recording continues hands-free. */
const HOLD_MS = 600;
const CANCEL_DISTANCE = 100;
const BARS = 30;

interface RecorderProps {
  audio: Libraries["audio"];
  onActive: (isActive: boolean) => void;
  onRecorded: (file: NewFile) => unknown;
  onInterrupted: (file: NewFile) => void;
}

/**
 * The microphone at the end of the composer's row, which it covers while it records. Hold it and release to send, or slide
 * away to cancel. After a tap, which is also how screen readers use it, buttons send and discard.
 */
export function Recorder({ audio, onActive, onRecorded, onInterrupted }: RecorderProps) {
  const [t, styles, { isRtl }, { attempt }] = [useTexts(), useStyles(), useTheme(), useOverlay()];
  const { progress, start, stop } = useRecording(audio, onInterrupted);
  const isActive = progress !== null;
  useEffect(() => onActive(isActive), [onActive, isActive]);
  const [isHeld, setHeld] = useState(false);
  /** Where the touch that started the recording began. */
  const startX = useRef<number | null>(null);
  const discard = () => attempt(stop);
  const send = () => attempt(() => stop().then((file) => file?.duration_ms && onRecorded(file)));
  const activate = () => (progress ? send() : attempt(start));
  const lift = () => {
    startX.current = null;
    setHeld(false);
  };
  const gesture = {
    onStartShouldSetResponder: () => true,
    onResponderTerminationRequest: () => false,
    onResponderGrant({ nativeEvent }: GestureResponderEvent) {
      if (progress) return void send();
      startX.current = nativeEvent.pageX;
      setHeld(true);
      void attempt(start);
    },
    onResponderMove({ nativeEvent }: GestureResponderEvent) {
      if (startX.current === null || (startX.current - nativeEvent.pageX) * (isRtl ? -1 : 1) < CANCEL_DISTANCE) return;
      lift();
      void discard();
    },
    onResponderRelease() {
      if (startX.current !== null && progress && progress.durationMs >= HOLD_MS) void send();
      lift();
    },
    // The permission prompt interrupts the touch.
    onResponderTerminate: lift,
  };
  const keys: object | false = Platform.OS === "web" && {
    onKeyDown: ({ key }: { key: string }) => (key === "Enter" || key === " ") && activate(),
  };
  return (
    <>
      {progress && (
        <View style={[layout.row, styles.status]}>
          {!isHeld && <IconButton icon="trash" label={t.discard} onPress={discard} />}
          <Status progress={progress} isHeld={isHeld} />
        </View>
      )}
      <View
        accessible
        role="button"
        tabIndex={0}
        aria-label={progress && !isHeld ? t.send : t.record}
        accessibilityActions={[{ name: "activate" }]}
        onAccessibilityAction={activate}
        {...gesture}
        {...keys}
        style={[layout.center, styles.button, isHeld && styles.held]}
      >
        {progress && !isHeld ? <Icon name="send" tone="onAccent" /> : <MediaIcon name="microphone" tone="onAccent" />}
      </View>
    </>
  );
}

function Status({ progress: { durationMs, levels }, isHeld }: { progress: Progress; isHeld: boolean }) {
  const [t, styles] = [useTexts(), useStyles()];
  const latest = [...Array<number>(BARS).fill(0), ...levels.slice(-BARS)].slice(-BARS);
  return (
    <View accessible role="timer" aria-label={t.recording} style={[layout.row, layout.fill, isHeld && styles.indented]}>
      <View style={styles.dot} />
      <Text style={styles.length}>{t.format.length(durationMs)}</Text>
      {isHeld ? (
        <View style={[layout.row, layout.fill, layout.center]}>
          <Icon name="back" size={16} />
          <Text size="small" tone="quiet" numberOfLines={1}>
            {t.slideToCancel}
          </Text>
        </View>
      ) : (
        <View style={layout.fill}>
          <Bars levels={latest} played={1} />
        </View>
      )}
    </View>
  );
}

const useStyles = themed(({ colors }) => ({
  status: {
    position: "absolute",
    start: 0,
    end: MEASURES.control + 6,
    bottom: 0,
    minHeight: MEASURES.control + 2,
    paddingEnd: 16,
    borderRadius: 23,
    borderWidth: 1,
    borderColor: colors.line,
    backgroundColor: colors.raised,
  },
  indented: { paddingStart: 16 },
  dot: { width: 10, height: 10, borderRadius: 5, backgroundColor: colors.bad },
  length: { minWidth: 44, fontVariant: ["tabular-nums"] },
  button: {
    width: MEASURES.control,
    height: MEASURES.control,
    marginBottom: 1,
    borderRadius: 99,
    backgroundColor: colors.accent,
    userSelect: "none",
  },
  held: { transform: [{ scale: 1.25 }] },
}));
