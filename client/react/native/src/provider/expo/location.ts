// Erases the location of a picked file that is sent without being re-encoded.

import { Platform } from "react-native";
import { CommandError } from "tertulia-client";
import { locationPatches, withoutLocation } from "tertulia-client/location";

import { blobAt } from "./browser";
import type { TemporaryFiles } from "./temporary";

/** Returns the source to send. If erasing fails, it deletes the copy and rejects with a `CommandError`. */
export async function sourceWithoutLocation({ uri, file }: { uri: string; file?: Blob }, temporary?: TemporaryFiles) {
  try {
    if (Platform.OS === "web") return await withoutLocation(file ?? (await blobAt(uri)));
    if (!temporary) throw new Error("expo-file-system is not installed");
    await temporary.edit(uri, async (copy) => {
      for (const { offset, bytes } of await locationPatches(copy)) await copy.write(offset, bytes);
    });
    return uri;
  } catch (error) {
    temporary?.remove(uri);
    if (error instanceof CommandError) throw error;
    throw new CommandError({ code: "location_not_erased", message: String(error), retryable: false });
  }
}
