// The picker, the manipulator and the decoders. Here a photo is JSON after its `head`: `width`, `height`, `pixels`,
// and any metadata. A video is its `bytes`.

import { randomBytes } from "node:crypto";
import fs from "node:fs";
import path from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

export const PLACEHOLDER = "1QcSHQRnh493V4dIh4eXh1h4kJUI";

function read(uri) {
  const text = fs.readFileSync(fileURLToPath(uri), "latin1");
  return JSON.parse(text.slice(text.indexOf("{")));
}

export function media(phone) {
  function cached(folder, { head = "", bytes, ...photo }) {
    const file = path.join(phone.root, "cache", folder, randomBytes(8).toString("hex"));
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, bytes ?? head + JSON.stringify(photo), "latin1");
    return pathToFileURL(file).href;
  }

  function manipulate(source) {
    const { pixels, ...photo } = typeof source === "string" ? read(source) : source;
    let { width, height } = photo;
    return {
      release() {},
      resize(size) {
        ({ width, height } = size);
        return this;
      },
      async renderAsync() {
        if (!pixels) throw new Error("Could not load the image");
        const saveAsync = async () => ({ width, height, uri: cached("ImageManipulator", { width, height, pixels }) });
        return { width, height, release() {}, saveAsync };
      },
    };
  }

  async function launch({ mediaTypes, videoExportPreset }) {
    await phone.whilePicking?.();
    const offered = phone.photos?.filter((it) => mediaTypes.includes(it.type === "video" ? "videos" : "images"));
    // iOS leaves the original of a video that it converts.
    if (videoExportPreset) for (const it of offered ?? []) if (it.type === "video") cached("ImagePicker", it);
    return { assets: offered?.map((it) => ({ ...it, uri: cached("ImagePicker", it) })) ?? null };
  }

  function createVideoPlayer() {
    let uri;
    return {
      release() {},
      // As on iOS, the player gets its item later.
      replaceAsync: async (source) => void setTimeout(() => (uri = source)),
      async generateThumbnailsAsync() {
        if (!uri) return [];
        if (!fs.readFileSync(fileURLToPath(uri)).includes("moov")) throw new Error("Failed to generate thumbnail");
        return [{ width: 1080, height: 1920, pixels: "the first frame", release() {} }];
      },
    };
  }

  return {
    "expo-image": {
      Image: Object.assign(() => null, {
        loadAsync: async ({ uri }) => (phone.imageCache.push(read(uri)), { release() {} }),
        generateThumbhashAsync: async () => PLACEHOLDER,
        clearDiskCache: async () => true,
        clearMemoryCache: async () => true,
      }),
    },
    "expo-image-manipulator": { ImageManipulator: { manipulate }, SaveFormat: { JPEG: "jpeg", PNG: "png" } },
    "expo-image-picker": {
      VideoExportPreset: { H264_1280x720: 6 },
      UIImagePickerControllerQualityType: { VGA640x480: 3 },
      launchImageLibraryAsync: launch,
      launchCameraAsync: launch,
      requestCameraPermissionsAsync: async () => ({ granted: phone.mayUseCamera }),
    },
    "expo-video": { createVideoPlayer },
  };
}
