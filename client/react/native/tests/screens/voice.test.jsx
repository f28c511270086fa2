// Voice messages and videos on the audio session of iOS, which they share with the app and with other apps.

import "./mocks";

import { afterEach, beforeEach, expect, jest, test } from "@jest/globals";
import { act, fireEvent, render, screen } from "@testing-library/react-native";
import { ClientProvider } from "tertulia-react";

import { installed } from "../../src/provider/expo/installed";
import { MessageActionsContext } from "../../src/screens/message/context";
import { VideoPlayer } from "../../src/screens/message/VideoPlayer";
import { Voice } from "../../src/screens/message/Voice";
import { ScreensProvider } from "../../src/screens/ScreensProvider";
import { stopPlayback } from "../../src/screens/voice/playback";
import { Recorder } from "../../src/screens/voice/Recorder";
import { audio } from "../provider/phone/audio";

jest.mock("../../src/provider/expo/installed", () => ({ installed: {} }));
jest.mock("tertulia-react", () => ({
  ...jest.requireActual("tertulia-react"),
  useClient: () => ({ files: { uri: async () => "file:///voice.m4a" } }),
  useFile: () => ({ uri: "file:///video.mp4", progress: null }),
}));

const { device, libraries } = audio();
Object.assign(installed, {
  audio: libraries["expo-audio"],
  keepAwake: libraries["expo-keep-awake"],
  video: libraries["expo-video"],
});

const OWN_MODE = { playsInSilentMode: true, shouldPlayInBackground: true, interruptionMode: "duckOthers" };
const file = { index: 0, content_type: "audio/mp4", name: "voice.m4a", waveform: "AAECAwQF", duration_ms: 60_000 };
const message = { key: "first", event: {}, state: "sent" };
const noop = () => {};

const app = ({ hasVideo, ...options } = {}) => (
  <ClientProvider embedded client={null}>
    <ScreensProvider {...options}>
      <MessageActionsContext value={{}}>
        <Voice message={message} file={file} />
        <Recorder audio={installed.audio} onActive={noop} onRecorded={noop} onInterrupted={noop} />
        {hasVideo && <VideoPlayer message={message} file={file} />}
      </MessageActionsContext>
    </ScreensProvider>
  </ClientProvider>
);

async function settle() {
  for (let step = 0; step < 10; step++) await act(() => jest.advanceTimersByTimeAsync(100));
}
const tap = (name) => fireEvent.press(screen.getByRole("button", { name }));
const press = (name) => tap(name).then(settle);
async function record() {
  const { onAccessibilityAction } = screen.getByRole("button", { name: "Record a voice message" }).props;
  // `fireEvent` would wait for the handler's promise, which waits for the fake timers.
  await act(() => void onAccessibilityAction());
  return settle();
}
const player = () => [...device.players].at(-1);
const isScreenOn = () => device.screenLocks.size > 0;

beforeEach(() => {
  jest.useFakeTimers();
  device.reset();
});
afterEach(async () => {
  stopPlayback();
  await settle();
});

test("the screen stays on while a message plays, and only then", async () => {
  await render(app());
  await press(/^Play/);
  expect(isScreenOn()).toBe(true);
  await press(/^Pause/);
  expect(isScreenOn()).toBe(false);
  await press(/^Play/);
  expect([player().playing, isScreenOn()]).toEqual([true, true]);
  await act(() => void player().interrupt());
  await settle();
  expect(isScreenOn()).toBe(false);
  await press(/^Play/);
  expect([player().playing, isScreenOn()]).toEqual([true, true]);
  player().finish();
  await settle();
  expect(isScreenOn()).toBe(false);
});

test("the screen stays on during a recording, until it ends or reaches its limit", async () => {
  await render(app());
  await record();
  expect(isScreenOn()).toBe(true);
  await press("Discard");
  expect(isScreenOn()).toBe(false);
  await record();
  device.recorder.durationMillis = 30 * 60_000;
  await settle();
  expect([device.recorder.isRecording, isScreenOn()]).toEqual([false, false]);
});

test.each([
  ["plays", noop],
  ["is paused", () => press(/^Pause/)],
  ["has just been paused", () => tap(/^Pause/)],
  ["has just ended", () => act(async () => (player().finish(), jest.advanceTimersByTimeAsync(1)))],
])("a reply has sound, and a video plays, if a message %s", async (_, prepare) => {
  await render(app());
  await press(/^Play/);
  await prepare();
  await record();
  expect(device.recorder).toMatchObject({ isRecording: true, isSilent: false });

  await press(/^Play/);
  expect([device.recorder.isRecording, player().playing, device.mode.allowsRecording]).toEqual([false, true, false]);
  await prepare();
  await screen.rerender(app({ hasVideo: true }));
  await settle();
  expect(device.video).toEqual({ playing: true });
});

test("a video that interrupts a recording plays", async () => {
  await render(app());
  await record();
  await screen.rerender(app({ hasVideo: true }));
  await settle();
  expect([device.recorder.isRecording, device.video]).toEqual([false, { playing: true }]);
});

test("the user's music pauses for a message and for a recording, and then continues", async () => {
  await render(app());
  for (const [begin, end] of [
    [() => press(/^Play/), () => press(/^Pause/)],
    [() => press(/^Play/), () => (player().finish(), settle())],
    [record, () => press("Discard")],
  ]) {
    await begin();
    expect(device.isMusicPlaying).toBe(false);
    await end();
    expect(device.isMusicPlaying).toBe(true);
  }
  expect(device.players.size).toBe(0);
});

test("the app's audio mode is kept during a message and restored after it, also if the recorder fails", async () => {
  await render(app({ voice: { audioMode: OWN_MODE } }));
  const restored = { ...OWN_MODE, allowsRecording: false };
  await press(/^Play/);
  expect(device.mode).toEqual({ ...restored, interruptionMode: "doNotMix" });
  await press(/^Pause/);
  expect(device.mode).toEqual(restored);
  await record();
  expect(device.mode).toMatchObject({ shouldPlayInBackground: true, allowsRecording: true });
  await press("Discard");
  expect(device.mode).toEqual(restored);
  device.isMicrophoneBusy = true;
  await record();
  expect([device.mode, isScreenOn()]).toEqual([restored, false]);
});

test("an app can keep the music playing and let the screen lock", async () => {
  await render(app({ voice: { pauseMusic: false, keepScreenOn: false } }));
  await press(/^Play/);
  expect([player().playing, device.isMusicPlaying, isScreenOn()]).toEqual([true, true, false]);
  await record();
  expect([device.recorder.isRecording, device.isMusicPlaying, isScreenOn()]).toEqual([true, true, false]);
});

test("an app can opt out of the kit setting the audio mode", async () => {
  await installed.audio.setAudioModeAsync({ ...OWN_MODE, allowsRecording: true });
  const { mode } = device;
  await render(app({ voice: { audioMode: false } }));
  await press(/^Play/);
  await record();
  expect(device.recorder).toMatchObject({ isRecording: true, isSilent: false });
  await press("Discard");
  expect(device.mode).toBe(mode);
});
