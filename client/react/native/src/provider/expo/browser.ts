// What Expo's libraries lack in a web export.

import { rgbaToThumbHash } from "thumbhash";

const DECODE_TIMEOUT_MS = 10_000;

export async function thumbHashInBrowser(uri: string, { width, height }: { width: number; height: number }) {
  const image = Object.assign(document.createElement("img"), { src: uri });
  await image.decode();
  const context = Object.assign(document.createElement("canvas"), { width, height }).getContext("2d");
  if (!context) return undefined;
  context.drawImage(image, 0, 0, width, height);
  return btoa(String.fromCharCode(...rgbaToThumbHash(width, height, context.getImageData(0, 0, width, height).data)));
}

/** Downloads instead of opening: an HTML or SVG file at a `blob:` URL would run with the app's origin. */
export async function saveInBrowser({ uri, name = "" }: { uri: string; name?: string }) {
  if (!/^(blob|https?):/i.test(uri)) throw new TypeError("only a blob: or http(s): URL can be saved");
  Object.assign(document.createElement("a"), {
    href: uri,
    download: name,
    target: "_blank",
    rel: "noreferrer",
  }).click();
}

export const blobAt = async (uri: string) => (await fetch(uri)).blob();

export async function firstFrameInBrowser(uri: string) {
  const video = Object.assign(document.createElement("video"), { muted: true, playsInline: true, preload: "auto" });
  const after = (event: string, changes: Partial<HTMLVideoElement>) =>
    new Promise((resolve, reject) => {
      const fail = () => reject(new Error("the video cannot be decoded"));
      const timer = setTimeout(fail, DECODE_TIMEOUT_MS);
      video.onerror = fail;
      video.addEventListener(event, () => resolve(clearTimeout(timer)), { once: true });
      Object.assign(video, changes);
    });
  try {
    await after("loadedmetadata", { src: uri });
    // A browser's own recording states no duration. Seeking past its end finds it.
    if (video.duration === Infinity) await after("seeked", { currentTime: Number.MAX_SAFE_INTEGER });
    // Safari decodes no frame before a seek.
    await after("seeked", { currentTime: 0.001 });
    const canvas = Object.assign(document.createElement("canvas"), {
      width: video.videoWidth,
      height: video.videoHeight,
    });
    canvas.getContext("2d")?.drawImage(video, 0, 0);
    return { uri: canvas.toDataURL("image/jpeg"), durationMs: video.duration * 1000 };
  } finally {
    video.removeAttribute("src");
    video.load();
  }
}
