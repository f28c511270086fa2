import { memo, useCallback, useEffect, useRef, useState } from "react";
import { Animated, Easing, Platform, View } from "react-native";
import { useReducedMotion } from "react-native-reanimated";
import Svg, { Path } from "react-native-svg";
import { HEART_FLIGHT_MS, heartsToDraw } from "tertulia-client/views";
import { useClientEvent, useRoom, type ConversationInfo } from "tertulia-react";

import { part } from "../parts";
import { layout, themed, useTheme } from "../style/theme";
import { Touch } from "../ui/buttons";
import { useTexts } from "../words/context";

export interface HeartsProps {
  chat: ConversationInfo;
}

type Flight = ReturnType<typeof heartsToDraw>[number] & { id: number };

/** A live room's heart button, and everybody's hearts that rise from it. */
export const Hearts = part("Hearts", function Hearts({ chat }) {
  const [t, styles, room] = [useTexts(), useStyles(), useRoom(chat.id)];
  const [flights, setFlights] = useState<Flight[]>([]);
  const nextId = useRef(0);
  useClientEvent("hearts", (count, id) => {
    if (id !== chat.id) return;
    const more = heartsToDraw(count, flights.length).map((it) => ({ ...it, id: nextId.current++ }));
    setFlights((all) => [...all, ...more]);
  });
  const remove = useCallback((id: number) => setFlights((all) => all.filter((it) => it.id !== id)), []);
  if (!room) return null;
  return (
    <View style={styles.hearts}>
      {flights.map((it) => (
        <Flying key={it.id} {...it} onEnd={remove} />
      ))}
      <Touch aria-label={t.sendHeart} onPress={room.heart} style={[layout.center, styles.button]}>
        <Heart />
      </Touch>
    </View>
  );
});

const Flying = memo(function Flying({ id, delayMs, drift, onEnd }: Flight & { onEnd: (id: number) => void }) {
  const [styles, isStill] = [useStyles(), useReducedMotion()];
  const [progress] = useState(() => new Animated.Value(0));
  useEffect(() => {
    const timing = { delay: delayMs, duration: HEART_FLIGHT_MS, easing: Easing.out(Easing.quad) };
    const flight = Animated.timing(progress, { ...timing, toValue: 1, useNativeDriver: Platform.OS !== "web" });
    flight.start(({ finished }) => finished && onEnd(id));
    return () => flight.stop();
  }, [progress, id, delayMs, onEnd]);
  const to = (end: number) => progress.interpolate({ inputRange: [0, 1], outputRange: [0, isStill ? 0 : end] });
  const opacity = progress.interpolate({ inputRange: [0, 0.1, 0.7, 1], outputRange: [0, 1, 1, 0] });
  const transform = [{ translateX: to(drift * 20) }, { translateY: to(-190) }];
  return (
    <Animated.View aria-hidden testID="heart" style={[styles.flying, { opacity, transform }]}>
      <Heart />
    </Animated.View>
  );
});

function Heart() {
  return (
    <Svg width={26} height={26} viewBox="0 0 24 24">
      <Path
        d="M12 20c-5.5-3.8-8.5-7-8.5-10.6A4.6 4.6 0 0 1 12 7a4.6 4.6 0 0 1 8.5 2.4c0 3.6-3 6.8-8.5 10.6z"
        fill={useTheme().colors.accent}
      />
    </Svg>
  );
}

const useStyles = themed(({ colors }) => ({
  hearts: { alignSelf: "flex-end", marginBottom: 8, marginEnd: 8 },
  button: {
    width: 46,
    height: 46,
    borderRadius: 99,
    borderWidth: 1,
    borderColor: colors.line,
    backgroundColor: colors.raised,
  },
  flying: { position: "absolute", bottom: 48, start: 10, pointerEvents: "none" },
}));
