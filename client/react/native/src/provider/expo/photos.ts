// Prepares a photo for sending. Re-encoding it drops all metadata, including the location.

import { Platform } from "react-native";

import { NativeError, type PickedFile } from "../context";
import type { PhotoOptions } from "../modules";
import { blobAt, thumbHashInBrowser } from "./browser";
import { formatOf, HEAD_BYTES, type ImageFormat } from "./image-format";
import type { Libraries } from "./installed";
import type { TemporaryFiles } from "./temporary";

const BROWSER_PLACEHOLDER_SIDE = 64;
/** expo-image caches on disk whatever it loads, so it is given only a tiny copy of the photo. */
const PLACEHOLDER_SIDE = 16;

interface Size {
  width: number;
  height: number;
}

interface Details extends ImageFormat {
  fileName?: string | null;
}

export interface Photo extends Size {
  uri: string;
  fileName?: string | null;
  fileSize?: number;
  mimeType?: string;
}

export interface PhotoTools extends PhotoOptions {
  imageManipulator: Libraries["imageManipulator"];
  image?: Libraries["image"];
  temporary?: TemporaryFiles;
}

type Source = Parameters<Libraries["imageManipulator"]["ImageManipulator"]["manipulate"]>[0];

export async function preparePhoto(photo: Photo, tools: PhotoTools): Promise<PickedFile> {
  const head = await headOf(photo.uri, tools).catch(() => undefined);
  const details = { ...formatOf(photo.mimeType, head ?? new Uint8Array()), fileName: photo.fileName };
  if (details.isAnimated) return { ...(await described(photo, details, tools)), size: photo.fileSize };
  try {
    return await encodePhoto(photo.uri, details, tools);
  } catch (cause) {
    throw new NativeError("unreadable_photo", "the photo could not be read or scaled", { cause });
  } finally {
    tools.temporary?.remove(photo.uri);
  }
}

export async function encodePhoto(source: Source, details: Details, tools: PhotoTools) {
  return described(await encode(source, details.format, tools), details, tools);
}

async function headOf(uri: string, { temporary }: PhotoTools) {
  if (Platform.OS === "web") return new Uint8Array(await (await blobAt(uri)).slice(0, HEAD_BYTES).arrayBuffer());
  return temporary?.head(uri, HEAD_BYTES);
}

async function described({ uri, width, height }: Photo, { format, fileName }: Details, tools: PhotoTools) {
  return {
    source: uri,
    uri,
    name: `${fileName?.replace(/\.[^.]*$/, "") || "photo"}.${format === "jpeg" ? "jpg" : format}`,
    content_type: `image/${format}`,
    ...(width > 0 && height > 0 && { width, height }),
    placeholder: await placeholderOf(uri, { width, height }, tools).catch(() => undefined),
  };
}

function fitted({ width, height }: Size, maxSide: number): Size {
  const scale = Math.min(1, maxSide / Math.max(width, height));
  return { width: Math.max(1, Math.round(width * scale)), height: Math.max(1, Math.round(height * scale)) };
}

async function encode(
  source: Source,
  format: ImageFormat["format"],
  { imageManipulator, temporary, maxSide = 2048, quality = 0.8 }: PhotoTools,
) {
  const { ImageManipulator, SaveFormat } = imageManipulator;
  const context = ImageManipulator.manipulate(source);
  const held: { release(): void; uri?: string }[] = [context];
  try {
    // Render first to get the decoded size, because a picker may report the size before rotation.
    let image = await context.renderAsync();
    held.push(image);
    if (Math.max(image.width, image.height) > maxSide) {
      image = await context.resize(fitted(image, maxSide)).renderAsync();
      held.push(image);
    }
    const saved = await image.saveAsync({
      format: format === "png" ? SaveFormat.PNG : SaveFormat.JPEG,
      compress: quality,
    });
    return { ...saved, uri: (await temporary?.adopt(saved.uri)) ?? saved.uri };
  } finally {
    for (const object of held) {
      if (Platform.OS !== "web") object.release();
      else if (object.uri) URL.revokeObjectURL(object.uri);
    }
  }
}

async function placeholderOf(uri: string, size: Size, tools: PhotoTools) {
  if (Platform.OS === "web") return thumbHashInBrowser(uri, fitted(size, BROWSER_PLACEHOLDER_SIDE));
  if (!tools.image) return undefined;
  const { Image } = tools.image;
  const small = await encode(uri, "png", { ...tools, maxSide: PLACEHOLDER_SIDE });
  try {
    // Given the URI of an image that it cannot read, generateThumbhashAsync never settles on iOS.
    const loaded = await Image.loadAsync({ uri: small.uri });
    return await Image.generateThumbhashAsync(loaded).finally(() => loaded.release());
  } finally {
    tools.temporary?.remove(small.uri);
  }
}
