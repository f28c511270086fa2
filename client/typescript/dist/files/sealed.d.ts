/** The cipher, if files can be encrypted and decrypted. */
export function cipherOf(core: import("../client/core.js").Core, store: FileStore): import("./types.js").FileCipher | undefined;
/**
 * Adds the encrypted copy. The plain one stays, to be shown.
 * @param {import("../client/core.js").Core} core
 * @param {FileStore} store
 * @param {Upload} upload
 */
export function seal(core: import("../client/core.js").Core, store: FileStore, upload: Upload): Promise<void>;
/**
 * Replaces a downloaded file with its plain content. Rejects with `tampered` if a byte is wrong.
 * @param {FileStore} store
 * @param {string} name
 * @param {import("./types.js").SealedFile} file
 */
export function unseal(store: FileStore, name: string, file: import("./types.js").SealedFile): Promise<void>;
export namespace SEALED {
    let name: string;
    let content_type: string;
}
export function copiesOf({ id, sealed }: Upload): string[];
export type FileStore = import("./types.js").FileStore;
export type Upload = import("./types.js").Upload;
