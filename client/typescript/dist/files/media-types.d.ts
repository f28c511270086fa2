/** The usual name of a type: `image/jpeg` for `image/jpg`. */
export function announcedType(type: string | undefined): string;
/** Like `announcedType`, but a vague type is replaced with that of the file's extension. */
export function usualType({ name, content_type }: {
    name?: string;
    content_type?: string;
}): string;
/**
 * Throws if the server would refuse the file.
 * @param {import("../protocol.js").UploadRules | undefined} rules
 * @param {{ name?: string, content_type?: string, size?: number, source?: unknown }} file
 */
export function checkFile(rules: import("../protocol.js").UploadRules | undefined, file: {
    name?: string;
    content_type?: string;
    size?: number;
    source?: unknown;
}): void;
/** What platforms announce when they do not know what a file holds. */
export const VAGUE_TYPES: string[];
/** Common types, each with its extensions and its unofficial names. */
export const KNOWN_TYPES: {
    "image/jpeg": string[];
    "image/png": string[];
    "image/gif": string[];
    "image/webp": string[];
    "image/avif": string[];
    "image/heic": string[];
    "image/heif": string[];
    "image/jxl": string[];
    "image/bmp": string[];
    "image/tiff": string[];
    "image/x-adobe-dng": string[];
    "video/mp4": string[];
    "video/quicktime": string[];
    "video/webm": string[];
    "video/x-matroska": string[];
    "video/3gpp": string[];
    "video/ogg": string[];
    "audio/mpeg": string[];
    "audio/mp4": string[];
    "audio/aac": string[];
    "audio/ogg": string[];
    "audio/wav": string[];
    "audio/flac": string[];
    "audio/amr": string[];
    "audio/x-caf": string[];
    "application/pdf": string[];
    "application/zip": string[];
    "application/json": string[];
    "text/plain": string[];
    "text/csv": string[];
    "text/tab-separated-values": string[];
    "text/markdown": string[];
    "text/calendar": string[];
    "text/vcard": string[];
    "application/vnd.openxmlformats-officedocument.wordprocessingml.document": string[];
    "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet": string[];
    "application/vnd.openxmlformats-officedocument.presentationml.presentation": string[];
    "application/vnd.oasis.opendocument.text": string[];
    "application/vnd.oasis.opendocument.spreadsheet": string[];
    "application/vnd.oasis.opendocument.presentation": string[];
};
export function refusedFile(detail: "file_type" | "too_large", message: string): import("../errors.js").CommandError & {
    detail: "too_large" | "file_type";
};
