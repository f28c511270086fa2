// Files go between the browser and the bucket; the router only signs the way (docs/build/uploads.md).

const LINKS_MAX = 500;
/** A link is asked for again well before its five minutes end. */
const LINK_MS = 4 * 60_000;

export class Files {
  #tokens;
  /** @type {Map<string, { url: Promise<string>, untilMs: number }>} by the file's key, the oldest first */
  #links = new Map();

  constructor(/** @type {import("./accounts.js").Tokens} */ tokens) {
    this.#tokens = tokens;
  }

  /**
   * Resolves with what a message names. Rejects with a sentence for people.
   * @param {File} file
   * @param {{ signal?: AbortSignal, progress?: (fraction: number) => void }} [options]
   * @returns {Promise<Attachment>}
   */
  async upload(file, { signal, progress } = {}) {
    if (file.size === 0) throw new Error("The file is empty.");
    const announcement = {
      filename: file.name,
      content_type: file.type || "application/octet-stream",
      size_bytes: file.size,
    };
    const [offer, size] = await Promise.all([this.#request("/v1/attachments", announcement, signal), sizeOf(file)]);
    await put(offer.upload_url, offer.headers, file, { signal, progress });
    const completion = { filename: file.name, ticket: offer.ticket };
    return { ...(await this.#request(`/v1/attachments/${offer.attachment_id}/complete`, completion, signal)), ...size };
  }

  /**
   * Where a message's file can be read.
   * @param {ChatEvent} message
   * @param {number} index
   * @returns {Promise<string>}
   */
  link({ conversation_id: id, seq, attachments = [] }, index) {
    const { key } = attachments[index];
    const known = this.#links.get(key);
    if (known && known.untilMs > Date.now()) return known.url;
    const url = this.#request(`/v1/conversations/${id}/messages/${seq}/attachments/${index}`).then((link) => link.url);
    url.catch(() => this.#links.delete(key));
    this.#links.delete(key);
    this.#links.set(key, { url, untilMs: Date.now() + LINK_MS });
    if (this.#links.size > LINKS_MAX) this.#links.delete([...this.#links.keys()][0]);
    return url;
  }

  /**
   * @param {string} path
   * @param {object} [body] makes it a POST
   * @param {AbortSignal} [signal]
   */
  async #request(path, body, signal) {
    const send = async (/** @type {string | null} */ refused) => {
      const headers = { authorization: `Bearer ${await this.#tokens(refused)}`, "content-type": "application/json" };
      return fetch(path, { method: body ? "POST" : "GET", headers, body: body && JSON.stringify(body), signal }).catch(
        () => {
          throw new Error("There is no connection.");
        },
      );
    };
    let response = await send(null);
    if (response.status === 401) response = await send("token_expired");
    if (response.ok) return response.json();
    const { code, detail } = await response.json().catch(() => ({}));
    if (code === "unknown_type") throw new Error("This server does not store files.");
    throw new Error(detail ? `The server refused it: ${detail}.` : `The server answered ${response.status}.`);
  }
}

/** With its size known, a picture has its place before it has loaded. */
export async function sizeOf(/** @type {File} */ file) {
  const bitmap = file.type.startsWith("image/") ? await createImageBitmap(file).catch(() => null) : null;
  if (!bitmap) return {};
  const { width, height } = bitmap;
  bitmap.close();
  return { width, height };
}

/**
 * By XMLHttpRequest, because `fetch` reports no progress of an upload.
 * @param {string} url
 * @param {Record<string, string>} headers
 * @param {File} file
 * @param {{ signal?: AbortSignal, progress?: (fraction: number) => void }} options
 * @returns {Promise<void>}
 */
function put(url, headers, file, { signal, progress }) {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const request = new XMLHttpRequest();
    request.open("PUT", url);
    // The browser sets the length itself.
    for (const [name, value] of Object.entries(headers))
      if (name !== "content-length") request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded, total }) => progress?.(loaded / total);
    request.onloadend = () => {
      if (request.status >= 200 && request.status < 300) resolve();
      else
        reject(
          new Error(
            request.status ? `The file store answered ${request.status}.` : "The file store cannot be reached.",
          ),
        );
    };
    signal?.addEventListener("abort", () => request.abort());
    request.send(file);
  });
}
