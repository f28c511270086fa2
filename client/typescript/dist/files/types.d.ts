export type FileDetails = {
    name: string;
    /**
     * in pixels
     */
    width?: number | undefined;
    height?: number | undefined;
    duration_ms?: number | undefined;
    /**
     * a ThumbHash in base64, of at most 64 characters
     */
    placeholder?: string | undefined;
    /**
     * base64 of up to 64 levels from 0 to 255. It makes the file a voice message
     */
    waveform?: string | undefined;
};
export type FileSource = {
    /**
     * whatever the file store takes: a URI, a path, a `Blob` or bytes
     */
    source: unknown;
    content_type?: string | undefined;
    /**
     * in bytes, if known: a file that is too large is then not copied
     */
    size?: number | undefined;
    /**
     * sends the coordinates that the file has. By default they are erased
     */
    keepLocation?: boolean | undefined;
};
/**
 * A file to send. A video's `thumbnail` is sent as a further attachment.
 */
export type NewFile = FileDetails & FileSource & {
    thumbnail?: FileDetails & FileSource;
};
export type UploadState = {
    /**
     * the name of its copy in the file store
     */
    id: string;
    content_type: string;
    size_bytes: number;
    /**
     * of the copy
     */
    uri: string | null;
    /**
     * the index of the video that this picture stands for
     */
    thumbnail_of?: number | undefined;
    /**
     * from 0 to 1
     */
    progress: number;
    announced?: {
        attachment_id: string;
        ticket: string;
    } | undefined;
    /**
     * once it is uploaded
     */
    attachment?: import("../protocol.js").Attachment | undefined;
    /**
     * its encrypted copy, which is uploaded in its
     * place. `described` has the key
     */
    sealed?: {
        id: string;
        size_bytes: number;
        described: object;
    } | undefined;
};
/**
 * A file of a message in the outbox. It is replaced when it changes.
 */
export type Upload = FileDetails & UploadState;
export type Transfer = {
    url: string;
    signal: import("../client/rest.js").Cancellation;
    /**
     * takes the bytes so far. A transfer without progress is aborted
     */
    progress: (bytes: number) => void;
};
/**
 * A stored file that is open for changes. Each call is awaited before the next.
 */
export type OpenFile = {
    /**
     * in bytes
     */
    size: number;
    read: (offset: number, length: number) => Promise<Uint8Array>;
    write: (offset: number, bytes: Uint8Array) => Promise<unknown>;
};
/**
 * Keeps files on the device and transfers them. Names have lower-case letters, digits, `_`, `-` and `.`. Writes need not
 * be atomic.
 */
export type FileStore = {
    /**
     * copies it, and returns its size
     */
    keep: (name: string, source: any, contentType: string) => Promise<number>;
    list: () => Promise<string[]>;
    /**
     * `null` if the file is missing
     */
    uri: (name: string) => Promise<string | null>;
    /**
     * a missing file is no error
     */
    remove: (name: string) => Promise<void>;
    /**
     *   sends it by `PUT`, and returns the HTTP status
     */
    upload: (name: string, transfer: Transfer & {
        headers: Record<string, string>;
    }) => Promise<number>;
    /**
     *   writes the body of a `GET`, and returns the HTTP status
     */
    download: (name: string, transfer: Transfer & {
        contentType: string;
    }) => Promise<number>;
    /**
     * needed for encrypted files, and to erase locations without `edit`.
     * `keep` must then take bytes too, and replace a file
     */
    read?: ((name: string) => Promise<Uint8Array>) | undefined;
    /**
     * opens a file for `work`, which
     * erases its location without loading all of it
     */
    edit?: ((name: string, work: (file: OpenFile) => Promise<void>) => Promise<void>) | undefined;
    /**
     * writes or replaces
     * the plain copy of an encrypted file, where backups do not reach. The system may remove it. `keep` if left out
     */
    keepPrivately?: ((name: string, bytes: Uint8Array, contentType: string) => Promise<unknown>) | undefined;
};
/**
 * The file operations of an encryption plug-in.
 */
export type FileCipher = {
    encrypt: (file: FileDetails & {
        content_type: string;
        bytes: any;
    }) => Promise<{
        object: Uint8Array;
        described: object;
    }>;
    /**
     * rejects without its key
     */
    open: (message: import("../protocol.js").Event, index: number) => Promise<SealedFile>;
};
export type SealedFile = {
    name: string;
    content_type: string;
    decrypt(object: any): Promise<Uint8Array>;
};
export type FilesOptions = {
    store: FileStore;
    /**
     * of the cache; 200 MB if left out. Unsent files do not count
     */
    maxBytes?: number | undefined;
    /**
     * a transfer is aborted after this long without progress; 30 s if left out
     */
    stallMs?: number | undefined;
};
