// The types of `tertulia-client/files`.

/**
 * @typedef {object} FileDetails
 * @property {string} name
 * @property {number} [width] in pixels
 * @property {number} [height]
 * @property {number} [duration_ms]
 * @property {string} [placeholder] a ThumbHash in base64, of at most 64 characters
 * @property {string} [waveform] base64 of up to 64 levels from 0 to 255. It makes the file a voice message
 */

/**
 * @typedef {object} FileSource
 * @property {unknown} source whatever the file store takes: a URI, a path, a `Blob` or bytes
 * @property {string} [content_type]
 * @property {number} [size] in bytes, if known: a file that is too large is then not copied
 * @property {boolean} [keepLocation] sends the coordinates that the file has. By default they are erased
 */

/** A file to send. A video's `thumbnail` is sent as a further attachment.
 * @typedef {FileDetails & FileSource & { thumbnail?: FileDetails & FileSource }} NewFile
 */

/**
 * @typedef {object} UploadState
 * @property {string} id the name of its copy in the file store
 * @property {string} content_type
 * @property {number} size_bytes
 * @property {string | null} uri of the copy
 * @property {number} [thumbnail_of] the index of the video that this picture stands for
 * @property {number} progress from 0 to 1
 * @property {{ attachment_id: string, ticket: string }} [announced]
 * @property {import("../protocol.js").Attachment} [attachment] once it is uploaded
 * @property {{ id: string, size_bytes: number, described: object }} [sealed] its encrypted copy, which is uploaded in its
 *   place. `described` has the key
 */

/** A file of a message in the outbox. It is replaced when it changes.
 * @typedef {FileDetails & UploadState} Upload
 */

/**
 * @typedef {object} Transfer
 * @property {string} url
 * @property {import("../client/rest.js").Cancellation} signal
 * @property {(bytes: number) => void} progress takes the bytes so far. A transfer without progress is aborted
 */

/**
 * A stored file that is open for changes. Each call is awaited before the next.
 * @typedef {object} OpenFile
 * @property {number} size in bytes
 * @property {(offset: number, length: number) => Promise<Uint8Array>} read
 * @property {(offset: number, bytes: Uint8Array) => Promise<unknown>} write
 */

/**
 * Keeps files on the device and transfers them. Names have lower-case letters, digits, `_`, `-` and `.`. Writes need not
 * be atomic.
 * @typedef {object} FileStore
 * @property {(name: string, source: any, contentType: string) => Promise<number>} keep copies it, and returns its size
 * @property {() => Promise<string[]>} list
 * @property {(name: string) => Promise<string | null>} uri `null` if the file is missing
 * @property {(name: string) => Promise<void>} remove a missing file is no error
 * @property {(name: string, transfer: Transfer & { headers: Record<string, string> }) => Promise<number>} upload
 *   sends it by `PUT`, and returns the HTTP status
 * @property {(name: string, transfer: Transfer & { contentType: string }) => Promise<number>} download
 *   writes the body of a `GET`, and returns the HTTP status
 * @property {(name: string) => Promise<Uint8Array>} [read] needed for encrypted files, and to erase locations without `edit`.
 *   `keep` must then take bytes too, and replace a file
 * @property {(name: string, work: (file: OpenFile) => Promise<void>) => Promise<void>} [edit] opens a file for `work`, which
 *   erases its location without loading all of it
 * @property {(name: string, bytes: Uint8Array, contentType: string) => Promise<unknown>} [keepPrivately] writes or replaces
 *   the plain copy of an encrypted file, where backups do not reach. The system may remove it. `keep` if left out
 */

/**
 * The file operations of an encryption plug-in.
 * @typedef {object} FileCipher
 * @property {(file: FileDetails & { content_type: string, bytes: any }) => Promise<{ object: Uint8Array, described: object }>} encrypt
 * @property {(message: import("../protocol.js").Event, index: number) => Promise<SealedFile>} open rejects without its key
 */
/** @typedef {{ name: string, content_type: string, decrypt(object: any): Promise<Uint8Array> }} SealedFile */

/**
 * @typedef {object} FilesOptions
 * @property {FileStore} store
 * @property {number} [maxBytes] of the cache; 200 MB if left out. Unsent files do not count
 * @property {number} [stallMs] a transfer is aborted after this long without progress; 30 s if left out
 */

export {};
