// Reads and writes parts of a file.

import type { OpenFile } from "tertulia-client/files";

import type { Libraries } from "./installed";

export async function withOpenFile<T>(fs: Libraries["fileSystem"], uri: string, work: (file: OpenFile) => Promise<T>) {
  const handle = new fs.File(uri).open(fs.FileMode.ReadWrite);
  const at = (offset: number) => Object.assign(handle, { offset });
  try {
    const { size } = handle;
    if (size === null) throw new Error("the file's size is unknown");
    return await work({
      size,
      // Reading and writing are asynchronous from Expo SDK 58 on.
      read: async (offset, length) => at(offset).readBytes(length),
      write: async (offset, bytes) => at(offset).writeBytes(bytes),
    });
  } finally {
    handle.close();
  }
}
