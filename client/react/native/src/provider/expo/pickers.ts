// The photo library, the camera and the file picker.

import { Platform } from "react-native";

import { NativeError, type Native, type PickedFile } from "../context";
import type { PhotoOptions } from "../modules";
import type { Libraries } from "./installed";
import { preparePhoto, type Photo } from "./photos";
import type { TemporaryFiles } from "./temporary";

const FILES_PER_MESSAGE = 10;

export function pickers(
  { documentPicker, image, imageManipulator, imagePicker }: Partial<Libraries>,
  temporary?: TemporaryFiles,
  options?: PhotoOptions,
): Pick<Native, "pickPhotos" | "takePhoto" | "pickFiles"> {
  const pickFiles = documentPicker && (() => pickDocuments(documentPicker, temporary));
  // Without the manipulator, a photo would be sent with its location.
  if (!imagePicker || !imageManipulator) return { pickFiles };

  const prepared = async (photos: Photo[] | null) => {
    const adopted = await Promise.all(
      (photos ?? []).map(async (it) => ({ ...it, uri: (await temporary?.adopt(it.uri)) ?? it.uri })),
    );
    const files: PickedFile[] = [];
    // One at a time: a decoded photo takes tens of megabytes.
    for (const photo of adopted)
      files.push(await preparePhoto(photo, { ...options, imageManipulator, image, temporary }));
    return files;
  };

  return {
    pickFiles,
    // The system's picker needs no permission.
    async pickPhotos({ limit = FILES_PER_MESSAGE } = {}) {
      if (limit < 1) return [];
      const { assets } = await imagePicker.launchImageLibraryAsync({
        mediaTypes: ["images"],
        allowsMultipleSelection: limit > 1,
        selectionLimit: limit,
        orderedSelection: true,
        quality: 1,
      });
      return prepared(assets);
    },
    async takePhoto() {
      const { granted } = await imagePicker.requestCameraPermissionsAsync();
      if (!granted) throw new NativeError("permission_denied", "the app may not use the camera");
      return prepared((await imagePicker.launchCameraAsync({ mediaTypes: ["images"], quality: 1 })).assets);
    },
  };
}

async function pickDocuments(picker: Libraries["documentPicker"], temporary?: TemporaryFiles): Promise<PickedFile[]> {
  // On Android the picker would copy on the main thread, and in Expo Go to a folder outside the project's own.
  const copyToCacheDirectory = Platform.OS !== "android" || !temporary;
  const { assets } = await picker.getDocumentAsync({ multiple: true, copyToCacheDirectory, base64: false });
  return Promise.all(
    (assets ?? []).map(async ({ file, name, mimeType, size, ...asset }) => {
      const uri = (await temporary?.adopt(asset.uri)) ?? asset.uri;
      return { source: file ?? uri, uri, name, size, content_type: mimeType || "application/octet-stream" };
    }),
  );
}
