// The photo library, the camera and the file picker.

import type { ImagePickerOptions, ImagePickerResult } from "expo-image-picker";
import { Platform } from "react-native";

import { NativeError, type Native, type PickedFile } from "../context";
import type { PhotoOptions } from "../modules";
import type { Libraries } from "./installed";
import { preparePhoto } from "./photos";
import type { TemporaryFiles } from "./temporary";
import { prepareVideo } from "./videos";

const FILES_PER_MESSAGE = 10;

export function pickers(
  { documentPicker, image, imageManipulator, imagePicker, video }: Partial<Libraries>,
  temporary?: TemporaryFiles,
  options?: PhotoOptions,
): Pick<Native, "pickPhotos" | "takePhoto" | "pickMedia" | "recordVideo" | "pickFiles"> {
  const pickFiles = documentPicker && (() => pickDocuments(documentPicker, temporary));
  if (!imagePicker || !imageManipulator) return { pickFiles };
  const tools = { ...options, imageManipulator, image, temporary };

  const prepared = async (launch: () => Promise<ImagePickerResult>) => {
    const adopted = async () => {
      const assets = (await launch()).assets ?? [];
      return Promise.all(assets.map(async (it) => ({ ...it, uri: (await temporary?.own(it.uri)) ?? it.uri })));
    };
    const files: PickedFile[] = [];
    // Prepare one at a time, because a decoded photo takes tens of megabytes.
    for (const asset of await (temporary && Platform.OS === "ios" ? temporary.withoutLeftovers(adopted) : adopted())) {
      const isVideo = video && asset.type === "video";
      files.push(await (isVideo ? prepareVideo(asset, { ...tools, video }) : preparePhoto(asset, tools)));
    }
    return files;
  };

  // The system's picker needs no permission.
  const fromLibrary = async (limit: number, kinds: ImagePickerOptions) => {
    if (limit < 1) return [];
    const selection = { allowsMultipleSelection: limit > 1, selectionLimit: limit, orderedSelection: true };
    return prepared(() => imagePicker.launchImageLibraryAsync({ ...kinds, ...selection, quality: 1 }));
  };

  const fromCamera = async (kinds: ImagePickerOptions) => {
    const { granted } = await imagePicker.requestCameraPermissionsAsync();
    if (!granted) throw new NativeError("permission_denied", "the app may not use the camera");
    return prepared(() => imagePicker.launchCameraAsync({ ...kinds, quality: 1 }));
  };

  const photos = {
    pickFiles,
    pickPhotos: ({ limit = FILES_PER_MESSAGE } = {}) => fromLibrary(limit, { mediaTypes: ["images"] }),
    takePhoto: () => fromCamera({ mediaTypes: ["images"] }),
  };
  if (!video) return photos;

  // Only iOS applies these. Its own HEVC is large, and does not play everywhere.
  const videoExportPreset = imagePicker.VideoExportPreset.H264_1280x720;
  const videoQuality = imagePicker.UIImagePickerControllerQualityType.VGA640x480;
  return {
    ...photos,
    pickMedia: ({ limit = FILES_PER_MESSAGE } = {}) =>
      fromLibrary(limit, { mediaTypes: ["images", "videos"], videoExportPreset }),
    recordVideo: () => fromCamera({ mediaTypes: ["videos"], videoQuality }),
  };
}

async function pickDocuments(picker: Libraries["documentPicker"], temporary?: TemporaryFiles): Promise<PickedFile[]> {
  // On Android the picker would copy on the main thread, and in Expo Go to a folder outside the project's own.
  const copyToCacheDirectory = Platform.OS !== "android";
  const { assets } = await picker.getDocumentAsync({ multiple: true, copyToCacheDirectory, base64: false });
  return Promise.all(
    (assets ?? []).map(async ({ file, name, mimeType, size, ...asset }) => {
      const uri = (await temporary?.own(asset.uri)) ?? asset.uri;
      return { source: file ?? uri, uri, name, size, content_type: mimeType || "application/octet-stream" };
    }),
  );
}
