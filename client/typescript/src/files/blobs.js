// A file store over any table of `Blob`s.

/** Cast, because this package is type-checked without the DOM's types. */
const web = /** @type {any} */ (globalThis);

/** @typedef {import("./types.js").FileStore} FileStore */
/** @typedef {{ size: number, type: string, arrayBuffer(): Promise<ArrayBuffer> }} BlobLike */
/**
 * @typedef {object} BlobTable a `Map`, or an object with the same methods that return promises
 * @property {(name: string) => BlobLike | undefined | Promise<BlobLike | undefined>} get
 * @property {(name: string) => boolean | Promise<boolean>} has
 * @property {(name: string, blob: BlobLike) => unknown} set
 * @property {(name: string) => unknown} delete
 * @property {() => Iterable<string> | Promise<string[]>} keys
 */

/** A blob URL has the app's origin, so HTML or SVG in it could run scripts as the app. */
const INERT_TYPE = /^((image|video|audio)\/[a-z0-9.-]+|application\/pdf|text\/plain)$/;

/** Keeps files until the process ends. A source is a `Blob`, bytes, or a `blob:` or `data:` URL. */
export const memoryFiles = () => blobFiles(new Map());

/**
 * @param {BlobTable} table
 * @returns {FileStore}
 */
export function blobFiles(table) {
  /** @type {Map<string, string>} */
  const urls = new Map();
  /** @type {(name: string, parts: unknown[], type: string) => Promise<number>} */
  const write = async (name, parts, type) => {
    const blob = new web.Blob(parts, { type: INERT_TYPE.test(type) ? type : "application/octet-stream" });
    await table.set(name, blob);
    return blob.size;
  };
  return {
    keep: async (name, source, contentType) => write(name, [await contentOf(source)], contentType),
    async read(name) {
      const blob = await table.get(name);
      if (!blob) throw new Error("the file is missing");
      // React Native's `Blob` has no `arrayBuffer`.
      return new Uint8Array(await ("arrayBuffer" in blob ? blob : new web.Response(blob)).arrayBuffer());
    },
    list: async () => [...(await table.keys())],
    async uri(name) {
      if (!(await table.has(name))) return null;
      const blob = urls.has(name) ? null : await table.get(name);
      if (blob && !urls.has(name)) urls.set(name, web.URL.createObjectURL(blob));
      return urls.get(name) ?? null;
    },
    async remove(name) {
      await table.delete(name);
      if (urls.has(name)) web.URL.revokeObjectURL(urls.get(name));
      urls.delete(name);
    },
    async upload(name, transfer) {
      const body = await table.get(name);
      if (!body) throw new Error("the file is missing");
      if (web.XMLHttpRequest) return putWithProgress(body, transfer);
      const { url, headers, signal } = transfer;
      return (await web.fetch(url, { method: "PUT", headers, body, signal })).status;
    },
    async download(name, { url, contentType, signal, progress }) {
      // Bypass the browser's cache, which would keep a deleted file. Not in React Native, which changes the signed URL
      // for this option.
      const cache = web.navigator?.product === "ReactNative" ? undefined : "no-store";
      const response = await web.fetch(url, { signal, cache });
      if (response.status !== 200) return response.status;
      const reader = cache && response.body?.getReader();
      const parts = reader ? [] : [await response.blob()];
      for (let bytes = 0, part; reader && (part = (await reader.read()).value);) {
        parts.push(part);
        progress((bytes += part.length));
      }
      await write(name, parts, contentType);
      return 200;
    },
  };
}

async function contentOf(/** @type {unknown} */ source) {
  const isLocalUrl = typeof source === "string" && /^(blob|data|file|content):/.test(source);
  if (isLocalUrl) return (await web.fetch(source)).blob();
  if (source instanceof web.Blob || source instanceof ArrayBuffer || ArrayBuffer.isView(source)) return source;
  throw new TypeError("`source` must be a Blob, bytes, or a blob: or data: URL");
}

/**
 * Uploads with `XMLHttpRequest`, because `fetch` reports no upload progress.
 * @param {BlobLike} body
 * @param {Parameters<FileStore["upload"]>[1]} transfer
 * @returns {Promise<number>}
 */
function putWithProgress(body, { url, headers, signal, progress }) {
  return new Promise((resolve, reject) => {
    if (signal.aborted) throw new Error("aborted");
    const request = new web.XMLHttpRequest();
    request.open("PUT", url);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    request.upload.onprogress = (/** @type {{ loaded: number }} */ { loaded }) => progress(loaded);
    request.onloadend = () => {
      if (request.status) resolve(request.status);
      else reject(new Error("the bucket is unreachable, or its CORS rules do not allow this origin"));
    };
    signal.addEventListener("abort", () => request.abort());
    request.send(body);
  });
}
