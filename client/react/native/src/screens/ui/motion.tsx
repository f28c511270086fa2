import { useEffect, useMemo, useState, type ReactNode } from "react";
import { Animated, Easing, Platform, View, type StyleProp, type ViewStyle } from "react-native";
import { Gesture, GestureDetector } from "react-native-gesture-handler";
import { useReducedMotion } from "react-native-reanimated";

import { useTheme } from "../style/theme";
import { useStable } from "./stable";

const EDGE = 24;
const SWIPE_DISTANCE = 64;

const glide = (value: Animated.Value, toValue: number) =>
  Animated.timing(value, {
    toValue,
    duration: 200,
    easing: Easing.out(Easing.cubic),
    useNativeDriver: Platform.OS !== "web",
  });

/** A style that fades a view in, sliding from the offset `x`, `y`. */
export function useEntrance(x = 0, y = 0) {
  const isReduced = useReducedMotion();
  const [opacity] = useState(() => new Animated.Value(0));
  useEffect(() => {
    if (!isReduced) glide(opacity, 1).start();
  }, [opacity, isReduced]);
  return useMemo(() => {
    const from = (start: number) => opacity.interpolate({ inputRange: [0, 1], outputRange: [start, 0] });
    return isReduced ? null : { opacity, transform: [{ translateX: from(x) }, { translateY: from(y) }] };
  }, [opacity, isReduced, x, y]);
}

interface SwipeProps {
  /** Where the finger must start: the screen's leading edge is for going back. */
  from: "edge" | "inside";
  enabled: boolean;
  onSwipe: () => void;
  style?: StyleProp<ViewStyle>;
  children: ReactNode;
}

/** Follows a finger in the direction of reading. */
export function Swipe({ from, enabled, onSwipe, style, children }: SwipeProps) {
  const { isRtl } = useTheme();
  const [translateX] = useState(() => new Animated.Value(0));
  const swiped = useStable(onSwipe);
  const gesture = useMemo(() => {
    const sign = isRtl ? -1 : 1;
    const leading = (slop: number) => (isRtl ? { right: slop } : { left: slop });
    const farthest = from === "edge" ? Infinity : SWIPE_DISTANCE;
    return Gesture.Pan()
      .runOnJS(true)
      .enabled(enabled)
      .hitSlop(from === "edge" ? { ...leading(0), width: EDGE } : leading(-EDGE))
      .activeOffsetX(sign * 16)
      .failOffsetY([-12, 12])
      .onUpdate(({ translationX }) => translateX.setValue(sign * Math.min(farthest, Math.max(0, sign * translationX))))
      .onEnd(({ translationX }, isComplete) => {
        if (isComplete && sign * translationX >= SWIPE_DISTANCE) swiped();
        glide(translateX, 0).start();
      });
  }, [from, enabled, isRtl, swiped, translateX]);
  return (
    <GestureDetector gesture={gesture} touchAction="pan-y">
      <View collapsable={false} style={style}>
        <Animated.View style={[style, { transform: [{ translateX }] }]}>{children}</Animated.View>
      </View>
    </GestureDetector>
  );
}
