// End-to-end encryption, which is loaded only in a browser where the user has turned it on.

import { ENCRYPTED_FILE_TYPE, encryptFile } from "../tertulia-encryption/crypto/files.js";
import { Encryption } from "../tertulia-encryption/index.js";
import { toast } from "../ui/announce.js";
import { sizeOf } from "./files.js";

/** Decrypted files in memory. */
const LINKS_MAX = 50;
/** A decrypted file has this page's origin, so a type that can hold a script is only offered for saving. */
const PASSIVE = /^(image\/(avif|gif|jpeg|png|webp)|(audio|video)\/[\w.-]+)(;|$)/;

export class PageEncryption {
  /** @type {Map<string, Promise<string>>} by the file's key, the oldest first */
  #links = new Map();

  /** @param {string} userId */
  static async open(userId) {
    const options = { userId, deviceName: "Chat page", storesText: true, replacesLostKeys: true };
    const device = await Encryption.open({ ...options, wasm: "/vendor/vodozemac.wasm" });
    const waiting = new WeakSet();
    device.on("waiting", (item, reason) => {
      if (!("detail" in reason && reason.detail === "no_device") || waiting.has(item)) return;
      waiting.add(item);
      toast("Your message is sent once the other person has turned encryption on.");
    });
    device.on("removed", () => toast("This browser was removed from your devices. Sign out and in again."));
    return new PageEncryption(device);
  }

  constructor(/** @type {Awaited<ReturnType<typeof Encryption.open>>} */ device) {
    this.device = device;
  }

  /** The message with its decrypted text and files, to be summarised. */
  readable(/** @type {ChatEvent} */ event) {
    const { state, text, files } = this.device.read(event);
    return state === "decrypted" ? { ...event, decryptState: state, text, files } : event;
  }

  /**
   * Resolves with the attachment, and in `described` what the message must carry for its readers.
   * @param {Pick<App["files"], "upload">} files
   * @param {File} file
   * @param {Parameters<App["files"]["upload"]>[1]} options
   */
  async upload(files, file, options) {
    if (file.size === 0) throw new Error("The file is empty.");
    const [bytes, content_type] = [new Uint8Array(await file.arrayBuffer()), file.type || "application/octet-stream"];
    const { described, object } = await encryptFile({ name: file.name, content_type, bytes, ...(await sizeOf(file)) });
    const attachment = await files.upload(new File([object], "encrypted", { type: ENCRYPTED_FILE_TYPE }), options);
    return { ...attachment, described: { ...described, attachment_key: attachment.key } };
  }

  /**
   * Where a decrypted file can be read.
   * @param {ChatEvent} message
   * @param {{ index: number, content_type: string }} file
   */
  link(message, { index, content_type }) {
    const key = `${message.id}/${message.attachments?.[index].key}`;
    const type = PASSIVE.exec(content_type)?.[1] ?? "application/octet-stream";
    const url =
      this.#links.get(key) ??
      this.device.download(message, index).then((bytes) => URL.createObjectURL(new Blob([bytes], { type })));
    url.catch(() => this.#links.delete(key));
    this.#links.delete(key);
    this.#links.set(key, url);
    const [[oldest, oldestUrl]] = this.#links;
    if (this.#links.size > LINKS_MAX && this.#links.delete(oldest)) oldestUrl.then(URL.revokeObjectURL, () => {});
    return url;
  }
}
