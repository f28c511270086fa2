import { Pressable, View, type PressableProps, type StyleProp, type ViewStyle } from "react-native";

import { part } from "../parts";
import { MEASURES } from "../style/design";
import { layout, themed, type Tone } from "../style/theme";
import { Icon, MediaIcon, type IconName } from "./Icon";
import { Text } from "./Text";

export const LONG_PRESS_MS = 350;

/** A button that dims while it is pressed. */
export function Touch({ style, ...props }: Omit<PressableProps, "style"> & { style?: StyleProp<ViewStyle> }) {
  return (
    <Pressable
      role="button"
      delayLongPress={LONG_PRESS_MS}
      {...props}
      style={({ pressed }) => [style, pressed && { opacity: 0.6 }]}
    />
  );
}

export interface ButtonProps {
  label: string;
  onPress: () => void;
  kind?: "primary" | "danger" | "secondary" | "link";
  disabled?: boolean;
}

const TONES = { primary: "onAccent", danger: "onAccent", secondary: "text", link: "accent" } as const;

export const Button = part("Button", function Button({ label, onPress, kind = "primary", disabled }) {
  const styles = useStyles();
  return (
    <Touch onPress={() => onPress()} disabled={disabled} style={[styles.button, styles[disabled ? "secondary" : kind]]}>
      <Text
        bold
        size={kind === "link" ? "small" : "body"}
        tone={disabled ? "quiet" : TONES[kind]}
        style={layout.centerText}
      >
        {label}
      </Text>
    </Touch>
  );
});

export interface IconButtonProps {
  icon: IconName;
  /** For screen readers. */
  label: string;
  onPress: () => void;
  tone?: Tone;
  isFilled?: boolean;
  disabled?: boolean;
  style?: StyleProp<ViewStyle>;
}

export const IconButton = part(
  "IconButton",
  function IconButton({ icon, label, onPress, tone, isFilled, disabled, style }) {
    const styles = useStyles();
    return (
      <Touch
        aria-label={label}
        onPress={() => onPress()}
        disabled={disabled}
        style={[styles.icon, isFilled && styles[disabled ? "secondary" : "primary"], style]}
      >
        <Icon name={icon} tone={disabled ? "controlLine" : isFilled ? "onAccent" : tone} />
      </Touch>
    );
  },
);

type PlayButtonProps = Pick<IconButtonProps, "label" | "onPress" | "style"> & { isPlaying?: boolean };

export function PlayButton({ isPlaying, label, onPress, style }: PlayButtonProps) {
  const styles = useStyles();
  return (
    <Touch aria-label={label} onPress={() => onPress()} style={[styles.icon, styles.primary, style]}>
      <MediaIcon name={isPlaying ? "pause" : "play"} tone="onAccent" />
    </Touch>
  );
}

export function StopButton({ label, onPress, disabled, style }: Omit<IconButtonProps, "icon" | "tone" | "isFilled">) {
  const styles = useStyles();
  return (
    <Touch
      aria-label={label}
      disabled={disabled}
      onPress={() => onPress()}
      style={[styles.icon, styles.stop, disabled && { opacity: 0.4 }, style]}
    >
      <View style={styles.square} />
    </Touch>
  );
}

const useStyles = themed(({ colors }) => ({
  button: { minHeight: 48, paddingHorizontal: 24, paddingVertical: 8, borderRadius: 24, justifyContent: "center" },
  primary: { backgroundColor: colors.accent },
  danger: { backgroundColor: colors.bad },
  secondary: { backgroundColor: colors.hover },
  stop: { backgroundColor: colors.text },
  square: { width: 14, height: 14, borderRadius: 3, backgroundColor: colors.raised },
  link: { minHeight: MEASURES.control, paddingHorizontal: 8, paddingVertical: 0 },
  icon: {
    width: MEASURES.control,
    height: MEASURES.control,
    borderRadius: 99,
    alignItems: "center",
    justifyContent: "center",
  },
}));
