// Prepares a file for sending: measures it, so that recipients can lay it out before they download it.

import { rgbaToThumbHash } from "../vendor/thumbhash.js";

/** @import { NewFile } from "../tertulia-client/index.js" */
/** @typedef {{ width: number, height: number }} Size */

const PLACEHOLDER_SIDE = 64;
const THUMBNAIL_SIDE = 720;
const DECODE_TIMEOUT_MS = 5_000;

/**
 * A file that the browser cannot decode is sent without details.
 * @param {File} file
 * @returns {Promise<NewFile>}
 */
export async function describeFile(file) {
  const details = await detailsOf(file).catch(() => ({}));
  return { source: file, name: file.name, content_type: file.type || undefined, size: file.size, ...details };
}

async function detailsOf(/** @type {File} */ file) {
  if (/^(audio|video)\//.test(file.type)) return playableDetails(file);
  if (!file.type.startsWith("image/")) return {};
  const image = await createImageBitmap(file);
  try {
    return pictureDetails(image);
  } finally {
    image.close();
  }
}

function pictureDetails(/** @type {ImageBitmap | OffscreenCanvas} */ image) {
  const small = scaled(image, image, PLACEHOLDER_SIDE);
  const { width, height, data } = small.getImageData(0, 0, small.canvas.width, small.canvas.height);
  const placeholder = btoa(String.fromCharCode(...rgbaToThumbHash(width, height, data)));
  return { width: image.width, height: image.height, placeholder };
}

async function playableDetails(/** @type {File} */ file) {
  const video = Object.assign(document.createElement("video"), { muted: true, playsInline: true, preload: "auto" });
  const src = URL.createObjectURL(file);
  const after = (/** @type {string} */ event, /** @type {Partial<HTMLVideoElement>} */ changes) =>
    new Promise((resolve, reject) => {
      setTimeout(reject, DECODE_TIMEOUT_MS);
      video.addEventListener(event, resolve, { once: true });
      Object.assign(video, { onerror: reject, ...changes });
    });
  try {
    await after("loadedmetadata", { src });
    // A browser's own recording states no duration. Seeking past its end finds it.
    if (video.duration === Infinity) await after("seeked", { currentTime: Number.MAX_SAFE_INTEGER });
    const [duration_ms, size] = [video.duration * 1000, { width: video.videoWidth, height: video.videoHeight }];
    if (size.width === 0) return { duration_ms };
    // Safari decodes no frame before a seek.
    await after("seeked", { currentTime: 0.001 });
    const { canvas } = scaled(video, size, THUMBNAIL_SIDE);
    const source = await canvas.convertToBlob({ type: "image/jpeg", quality: 0.8 });
    const thumbnail = { source, name: "thumbnail.jpg", content_type: source.type, ...pictureDetails(canvas) };
    return { duration_ms, ...size, thumbnail };
  } finally {
    video.removeAttribute("src");
    video.load();
    URL.revokeObjectURL(src);
  }
}

/**
 * @param {CanvasImageSource} image
 * @param {Size} size
 * @param {number} maxSide
 */
function scaled(image, size, maxSide) {
  const scale = Math.min(1, maxSide / Math.max(size.width, size.height));
  const [width, height] = [size.width, size.height].map((side) => Math.max(1, Math.round(side * scale)));
  const context = new OffscreenCanvas(width, height).getContext("2d");
  if (!context) throw new Error("the browser has no canvas");
  context.drawImage(image, 0, 0, width, height);
  return context;
}
