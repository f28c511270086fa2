// Prepares a video for sending: measures it, and makes its thumbnail.

import type { ImagePickerAsset } from "expo-image-picker";
import { Platform } from "react-native";

import type { PickedFile } from "../context";
import { firstFrameInBrowser } from "./browser";
import type { Libraries } from "./installed";
import { encodePhoto, type PhotoTools } from "./photos";

const THUMBNAIL_SIDE = 720;
const FRAME_ATTEMPTS = 20;
const FRAME_RETRY_MS = 50;
const EXTENSIONS: Record<string, string> = { "video/quicktime": "mov", "video/webm": "webm", "video/3gpp": "3gp" };

export interface VideoTools extends PhotoTools {
  video: Libraries["video"];
}

/** A video whose first frame cannot be decoded is sent without a thumbnail. */
export async function prepareVideo(asset: ImagePickerAsset, tools: VideoTools): Promise<PickedFile> {
  const { uri, width, height } = asset;
  const content_type = asset.mimeType || "video/mp4";
  const name = asset.fileName || `video.${EXTENSIONS[content_type] ?? "mp4"}`;
  const file = { uri, name, content_type, size: asset.fileSize, ...(width > 0 && height > 0 && { width, height }) };
  const encode = (frame: Parameters<typeof encodePhoto>[0]) =>
    encodePhoto(frame, { format: "jpeg", fileName: name }, { ...tools, maxSide: THUMBNAIL_SIDE });

  const source = asset.file ?? uri;
  if (Platform.OS === "web") {
    const frame = await firstFrameInBrowser(uri).catch(() => undefined);
    const thumbnail = frame && (await encode(frame.uri).catch(() => undefined));
    return { ...file, source, duration_ms: wholeMs(frame?.durationMs), thumbnail };
  }

  const thumbnail = await firstFrame(uri, tools)
    .then((frame) => encode(frame).finally(() => frame.release()))
    .catch(() => undefined);
  return { ...file, source, duration_ms: wholeMs(asset.duration), thumbnail };
}

const wholeMs = (ms?: number | null) => (ms && Number.isFinite(ms) ? Math.round(ms) : undefined);

async function firstFrame(uri: string, { video }: VideoTools) {
  const player = video.createVideoPlayer(null);
  try {
    await player.replaceAsync(uri);
    // On iOS the player gets its item after `replaceAsync` has resolved, and returns no frames until then.
    for (let attempt = 0; attempt < FRAME_ATTEMPTS; attempt++) {
      const [frame] = await player.generateThumbnailsAsync([0], {
        maxWidth: THUMBNAIL_SIDE,
        maxHeight: THUMBNAIL_SIDE,
      });
      if (frame) return frame;
      await new Promise((resolve) => setTimeout(resolve, FRAME_RETRY_MS));
    }
    throw new Error("the video has no first frame");
  } finally {
    player.release();
  }
}
