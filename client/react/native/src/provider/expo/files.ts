// The client's file store on expo-file-system. Only encrypted files pass through JavaScript whole.

import { AppState } from "react-native";
import type { FileStore } from "tertulia-client/files";

import type { Libraries } from "./installed";
import { keepAwake } from "./native-module";
import { withOpenFile } from "./open-file";
import type { TemporaryFiles } from "./temporary";

/**
 * Time to stay awake after an upload. iOS wakes the app only briefly, and the message has yet to be sent.
 */
const AFTER_UPLOAD_MS = 15_000;

export function expoFiles(fs: Libraries["fileSystem"], folderName: string, temporary?: TemporaryFiles): FileStore {
  // Use the documents folder, not the cache, which the system may purge while a file waits in the outbox.
  const folder = new fs.Directory(fs.Paths.document, folderName);
  const createFolder = () => folder.create({ intermediates: true, idempotent: true });
  // Decrypted files go in the cache folder, which backups exclude.
  const privateFolder = new fs.Directory(fs.Paths.cache, folderName);
  const placesOf = (name: string) => [new fs.File(folder, name), new fs.File(privateFolder, name)];
  const fileOf = (name: string) => placesOf(name).find((file) => file.exists) ?? new fs.File(folder, name);
  /** A picker's copy is deleted with its message. After a refused `send`, the composer still needs it. */
  const sources = new Map<string, { uri: string; wasQueued: boolean }>();

  async function write(to: typeof folder, name: string, bytes: Uint8Array) {
    to.create({ intermediates: true, idempotent: true });
    const file = new fs.File(to, name);
    file.create({ overwrite: true });
    // `write` is asynchronous from Expo SDK 58 on.
    await file.write(bytes);
    return bytes.length;
  }

  return {
    async keep(name, source) {
      if (source instanceof Uint8Array) return write(folder, name, source);
      if (typeof source !== "string")
        throw new TypeError("a file's source must be a file:// or content:// URI, or a path");
      const uri = source.startsWith("/") ? `file://${source.split("/").map(encodeURIComponent).join("/")}` : source;
      createFolder();
      await new fs.File(uri).copy(fileOf(name), { overwrite: true });
      if (temporary?.has(uri)) sources.set(name, { uri, wasQueued: false });
      return fileOf(name).size;
    },

    read: (name) => fileOf(name).bytes(),

    edit: (name, work) => withOpenFile(fs, fileOf(name).uri, work),

    async keepPrivately(name, bytes) {
      await write(privateFolder, name, bytes);
      const [backedUp] = placesOf(name);
      if (backedUp.exists) backedUp.delete();
    },

    list: async () => [folder, privateFolder].flatMap((it) => (it.exists ? it.list().map((file) => file.name) : [])),

    uri: async (name) => (fileOf(name).exists ? fileOf(name).uri : null),

    async remove(name) {
      for (const file of placesOf(name)) if (file.exists) file.delete();
      const source = sources.get(name);
      sources.delete(name);
      if (source?.wasQueued) temporary?.remove(source.uri);
    },

    async upload(name, { url, headers, signal, progress }) {
      const source = sources.get(name);
      if (source) source.wasQueued = true;
      const { status } = await fileOf(name).upload(url, {
        httpMethod: "PUT",
        headers,
        signal: signal as AbortSignal,
        onProgress: ({ bytesSent }) => progress(bytesSent),
      });
      if (keepAwake && AppState.currentState === "background") setTimeout(keepAwake(), AFTER_UPLOAD_MS);
      return status;
    },

    async download(name, { url, signal, progress }) {
      createFolder();
      try {
        await fs.File.downloadFileAsync(url, fileOf(name), {
          idempotent: true,
          signal: signal as AbortSignal,
          onProgress: ({ bytesWritten }) => progress(bytesWritten),
        });
        return 200;
      } catch (error) {
        // Both platforms give the status only in the error's text.
        const status = /response has status:? (\d{3})/.exec(String(error))?.[1];
        if (!status) throw error;
        return Number(status);
      }
    },
  };
}
