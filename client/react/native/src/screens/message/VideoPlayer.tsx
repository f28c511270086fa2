import { useEffect, useState } from "react";
import { View } from "react-native";
import { type ShownFile } from "tertulia-client/views";
import { useFile } from "tertulia-react";

import { installed, type Libraries } from "../../provider/expo/installed";
import { layout } from "../style/theme";
import { ErrorState, Loading } from "../ui/states";
import { silence } from "../voice/playback";
import { audioIsFree } from "../voice/session";
import type { MessageProps } from "./context";

/** Downloads a video and plays it, with the system's controls. */
export function VideoPlayer({ message, file }: MessageProps & { file: ShownFile }) {
  const { uri, error, retry } = useFile(message, file.index);
  if (error) return <ErrorState error={error} onRetry={retry} />;
  return uri && installed.video ? <Player key={uri} uri={uri} library={installed.video} /> : <Loading />;
}

function Player({ uri, library: { useVideoPlayer, VideoView } }: { uri: string; library: Libraries["video"] }) {
  const player = useVideoPlayer({ uri });
  const [hasFailed, setFailed] = useState(false);
  useEffect(() => {
    const subscription = player.addListener("statusChange", ({ status }) => setFailed(status === "error"));
    let isShown = true;
    silence();
    audioIsFree()
      .then(() => isShown && player.play())
      .catch(() => setFailed(true));
    return () => {
      isShown = false;
      subscription.remove();
    };
  }, [player]);
  if (hasFailed) return <ErrorState error={{ code: "cannot_play" }} />;
  return (
    <View style={layout.fill}>
      <VideoView player={player} nativeControls playsInline contentFit="contain" style={FULL} />
    </View>
  );
}

/** On the web it is a `<video>`, which `flex` does not size. */
const FULL = { position: "absolute", width: "100%", height: "100%" } as const;
