// Prepares a photo for sending. Encoding its pixels anew drops all metadata, the location included.

import { Platform } from "react-native";

import { NativeError, type PickedFile } from "../context";
import type { PhotoOptions } from "../modules";
import { thumbHashInBrowser } from "./browser";
import type { Libraries } from "./installed";
import type { TemporaryFiles } from "./temporary";

const PLACEHOLDER_SIDE = 64;

interface Size {
  width: number;
  height: number;
}

export interface Photo extends Size {
  uri: string;
  fileName?: string | null;
  mimeType?: string;
}

interface Tools extends PhotoOptions {
  imageManipulator: Libraries["imageManipulator"];
  image?: Libraries["image"];
  temporary?: TemporaryFiles;
}

export async function preparePhoto(photo: Photo, tools: Tools): Promise<PickedFile> {
  // A GIF would lose its animation, and cameras make none. A PNG would lose its transparency as a JPEG.
  const format = photo.mimeType === "image/gif" ? "gif" : photo.mimeType === "image/png" ? "png" : "jpeg";
  try {
    const { uri, width, height } = format === "gif" ? photo : await encode(photo.uri, format, tools);
    return {
      source: uri,
      uri,
      name: `${photo.fileName?.replace(/\.[^.]*$/, "") || "photo"}.${format === "jpeg" ? "jpg" : format}`,
      content_type: `image/${format}`,
      ...(width > 0 && height > 0 && { width, height }),
      placeholder: await placeholderOf(uri, { width, height }, tools).catch(() => undefined),
    };
  } catch (cause) {
    throw new NativeError("unreadable_photo", "the photo could not be read or scaled", { cause });
  } finally {
    if (format !== "gif") tools.temporary?.remove(photo.uri);
  }
}

function fitted({ width, height }: Size, maxSide: number): Size {
  const scale = Math.min(1, maxSide / Math.max(width, height));
  return { width: Math.max(1, Math.round(width * scale)), height: Math.max(1, Math.round(height * scale)) };
}

async function encode(
  uri: string,
  format: "png" | "jpeg",
  { imageManipulator, temporary, maxSide = 2048, quality = 0.8 }: Tools,
) {
  const { ImageManipulator, SaveFormat } = imageManipulator;
  const context = ImageManipulator.manipulate(uri);
  const held: { release(): void; uri?: string }[] = [context];
  try {
    // The decoded size, because a picker's may be that before rotation.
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

async function placeholderOf(uri: string, size: Size, { image }: Tools) {
  if (Platform.OS === "web") return thumbHashInBrowser(uri, fitted(size, PLACEHOLDER_SIDE));
  if (!image) return undefined;
  // Given the URI of an image that it cannot read, generateThumbhashAsync never settles on iOS.
  const small = await image.Image.loadAsync({ uri }, { maxWidth: PLACEHOLDER_SIDE, maxHeight: PLACEHOLDER_SIDE });
  return image.Image.generateThumbhashAsync(small).finally(() => small.release());
}
