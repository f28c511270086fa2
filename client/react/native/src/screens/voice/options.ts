import { createContext, useContext } from "react";

/** The argument of expo-audio's `setAudioModeAsync`. It is declared here because the library is optional. */
export interface AppAudioMode {
  playsInSilentMode?: boolean;
  interruptionMode?: string;
  allowsRecording?: boolean;
  shouldPlayInBackground?: boolean;
  shouldRouteThroughEarpiece?: boolean;
  allowsBackgroundRecording?: boolean;
}

export interface VoiceOptions {
  /** What your app passes to `setAudioModeAsync`; `{ playsInSilentMode: true }` by default. With `false`, the kit sets no mode. */
  audioMode?: AppAudioMode | false;
  /** With `false`, other apps' sound is not paused. */
  pauseMusic?: boolean;
  /** With `false`, the screen may lock, which pauses the message or the recording. */
  keepScreenOn?: boolean;
}

/** A function that returns the latest options, so that a new object renders no row. */
export const VoiceOptionsContext = createContext<() => VoiceOptions>(() => ({}));
export const useVoiceOptions = () => useContext(VoiceOptionsContext);
