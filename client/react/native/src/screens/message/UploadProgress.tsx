import { View } from "react-native";
import Svg, { Circle } from "react-native-svg";
import { useClient } from "tertulia-react";

import { MEASURES } from "../style/design";
import { layout, useTheme } from "../style/theme";
import { IconButton } from "../ui/buttons";
import { useTexts } from "../words/context";
import type { MessageProps } from "./context";

const SIDE = MEASURES.control;
const RADIUS = SIDE / 2 - 3;
const LENGTH = 2 * Math.PI * RADIUS;

/** A ring around the button that cancels the message. */
export function UploadProgress({ message: { outgoing }, progress }: MessageProps & { progress: number }) {
  const [t, client, { colors }] = [useTexts(), useClient(), useTheme()];
  return (
    <View style={{ borderRadius: SIDE, backgroundColor: colors.raised }}>
      <View
        accessible
        role="progressbar"
        aria-label={t.uploading}
        aria-valuemin={0}
        aria-valuemax={100}
        aria-valuenow={Math.round(progress * 100)}
        style={[layout.cover, { transform: [{ rotate: "-90deg" }] }]}
      >
        <Svg width={SIDE} height={SIDE}>
          <Circle cx="50%" cy="50%" r={RADIUS} fill="none" stroke={colors.mine} strokeWidth={3} />
          <Circle
            cx="50%"
            cy="50%"
            r={RADIUS}
            fill="none"
            stroke={colors.accent}
            strokeWidth={3}
            strokeLinecap="round"
            strokeDasharray={[Math.max(0.04, progress) * LENGTH, LENGTH]}
          />
        </Svg>
      </View>
      <IconButton
        icon="close"
        tone="text"
        label={t.cancelUpload}
        onPress={() => outgoing && client.discard(outgoing)}
      />
    </View>
  );
}
