// `tertulia-client/files/node`: a file store in a directory. Files are streamed, unless they are encrypted.

import { createReadStream } from "node:fs";
import { mkdir, open, readFile, readdir, rm, stat, writeFile } from "node:fs/promises";
import http from "node:http";
import https from "node:https";
import { resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { fileURLToPath, pathToFileURL } from "node:url";

const { fetch } = /** @type {any} */ (globalThis);

/**
 * A source is a path, a `file:` URL, a `Blob` or bytes. URIs are `file:` URLs.
 * @param {string} directory created when it is first needed
 * @returns {import("./types.js").FileStore}
 */
export function nodeFiles(directory) {
  const root = resolve(directory);
  const pathOf = (/** @type {string} */ name) => resolve(root, name);
  const write = async (/** @type {string} */ name, /** @type {unknown} */ content) => {
    await mkdir(root, { recursive: true, mode: 0o700 });
    await writeFile(pathOf(name), content, { mode: 0o600, flush: true });
  };
  return {
    async keep(name, source) {
      await write(name, chunksOf(source));
      return (await stat(pathOf(name))).size;
    },
    read: (name) => readFile(pathOf(name)),
    async edit(name, work) {
      const file = await open(pathOf(name), "r+");
      try {
        await work({
          size: (await file.stat()).size,
          async read(position, length) {
            const { buffer, bytesRead } = await file.read(new Uint8Array(length), { position });
            return buffer.subarray(0, bytesRead);
          },
          async write(position, bytes) {
            const { bytesWritten } = await file.write(bytes, { position });
            if (bytesWritten < bytes.length) throw new Error("the disk is full");
            await file.datasync();
          },
        });
      } finally {
        await file.close();
      }
    },
    list: async () => (await readdir(root).catch(nullIfMissing)) ?? [],
    uri: (name) => stat(pathOf(name)).then(() => pathToFileURL(pathOf(name)).href, nullIfMissing),
    remove: (name) => rm(pathOf(name), { force: true }),
    // Node's `fetch` reads a body ahead of the network, which would hide progress.
    async upload(name, { url, headers, signal, progress }) {
      const { size } = await stat(pathOf(name));
      const options = { method: "PUT", headers: { ...headers, "content-length": size }, signal, agent: false };
      const request = (url.startsWith("https:") ? https : http).request(url, options);
      return new Promise((resolve, reject) => {
        request.on("error", reject);
        request.on("response", (/** @type {{ statusCode: number }} */ response) => resolve(response.statusCode));
        pipeline(counted(chunksOf(pathOf(name)), progress), request).catch(reject);
      }).finally(() => request.destroy());
    },
    async download(name, { url, signal, progress }) {
      // Keep `response` in use until its body is read. If it is garbage-collected, Node empties the body silently.
      const response = await fetch(url, { signal });
      await (response.status === 200 ? write(name, counted(response.body, progress)) : response.body?.cancel());
      return response.status;
    },
  };
}

function nullIfMissing(/** @type {{ code?: string }} */ error) {
  if (error.code !== "ENOENT") throw error;
  return null;
}

/** @returns {AsyncGenerator<Uint8Array>} */
async function* chunksOf(/** @type {any} */ source) {
  if (source instanceof ArrayBuffer) return yield new Uint8Array(source);
  if (source instanceof Uint8Array) return yield source;
  if (typeof source?.stream === "function") return yield* source.stream();
  const path = String(source).startsWith("file:") ? fileURLToPath(source) : source;
  if (!(await stat(path)).isFile()) throw new Error(`${path} is not a regular file`);
  yield* createReadStream(path);
}

/**
 * @param {AsyncIterable<Uint8Array>} chunks
 * @param {(bytes: number) => void} progress
 */
async function* counted(chunks, progress) {
  let bytes = 0;
  for await (const chunk of chunks) {
    yield chunk;
    progress((bytes += chunk.length));
  }
}
