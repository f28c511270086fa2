// The names of file types, and which files the server takes. Pure. The server's rules are in
// router/src/attachments/media.rs, and a test compares the tables.

import { failure } from "../errors.js";

const UNKNOWN = "application/octet-stream";
/** What platforms announce when they do not know what a file holds. */
export const VAGUE_TYPES = [UNKNOWN, "binary/octet-stream", "application/ogg", "application/vnd.ms-excel"];

/** Common types, each with its extensions and its unofficial names. */
export const KNOWN_TYPES = {
  "image/jpeg": ["jpg", "jpeg", "jfif", "image/jpg", "image/pjpeg"],
  "image/png": ["png", "image/x-png"],
  "image/gif": ["gif"],
  "image/webp": ["webp"],
  "image/avif": ["avif"],
  "image/heic": ["heic"],
  "image/heif": ["heif", "hif"],
  "image/jxl": ["jxl"],
  "image/bmp": ["bmp", "image/x-bmp", "image/x-ms-bmp"],
  "image/tiff": ["tif", "tiff"],
  "image/x-adobe-dng": ["dng"],
  "video/mp4": ["mp4", "m4v", "video/x-m4v"],
  "video/quicktime": ["mov"],
  "video/webm": ["webm"],
  "video/x-matroska": ["mkv"],
  "video/3gpp": ["3gp"],
  "video/ogg": ["ogv"],
  "audio/mpeg": ["mp3", "audio/mp3"],
  "audio/mp4": ["m4a", "audio/m4a", "audio/x-m4a"],
  "audio/aac": ["aac", "audio/x-aac"],
  "audio/ogg": ["ogg", "oga", "opus"],
  "audio/wav": ["wav", "audio/wave", "audio/x-wav"],
  "audio/flac": ["flac", "audio/x-flac"],
  "audio/amr": ["amr"],
  "audio/x-caf": ["caf"],
  "application/pdf": ["pdf", "application/x-pdf"],
  "application/zip": ["zip", "application/x-zip-compressed"],
  "application/json": ["json"],
  "text/plain": ["txt", "log"],
  "text/csv": ["csv", "application/csv", "text/comma-separated-values", "text/x-csv"],
  "text/tab-separated-values": ["tsv"],
  "text/markdown": ["md", "markdown", "text/x-markdown"],
  "text/calendar": ["ics"],
  "text/vcard": ["vcf", "text/x-vcard"],
  "application/vnd.openxmlformats-officedocument.wordprocessingml.document": ["docx"],
  "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet": ["xlsx"],
  "application/vnd.openxmlformats-officedocument.presentationml.presentation": ["pptx"],
  "application/vnd.oasis.opendocument.text": ["odt"],
  "application/vnd.oasis.opendocument.spreadsheet": ["ods"],
  "application/vnd.oasis.opendocument.presentation": ["odp"],
};

const USUAL = new Map(Object.entries(KNOWN_TYPES).flatMap(([usual, names]) => names.map((name) => [name, usual])));

const essenceOf = (/** @type {string | undefined} */ type) => type?.split(";")[0].trim().toLowerCase() || UNKNOWN;

/** The usual name of a type: `image/jpeg` for `image/jpg`. */
export function announcedType(/** @type {string | undefined} */ type) {
  const essence = essenceOf(type);
  return (essence.includes("/") && USUAL.get(essence)) || essence;
}

/** Like `announcedType`, but a vague type is replaced with that of the file's extension. */
export function usualType(/** @type {{ name?: string, content_type?: string }} */ { name = "", content_type }) {
  const type = announcedType(content_type);
  return (VAGUE_TYPES.includes(type) && USUAL.get(/\.(\w+)$/.exec(name)?.[1].toLowerCase() ?? "")) || type;
}

export const refusedFile = (/** @type {"file_type" | "too_large"} */ detail, /** @type {string} */ message) =>
  Object.assign(failure("bad_request", message), { detail });

/**
 * Throws if the server would refuse the file.
 * @param {import("../protocol.js").UploadRules | undefined} rules
 * @param {{ name?: string, content_type?: string, size?: number, source?: unknown }} file
 */
export function checkFile(rules, file) {
  if (!rules) return;
  const { name = "file", source } = /** @type {{ name?: string, source?: { size?: number, byteLength?: number } }} */ (
    file
  );
  const types = [announcedType(file.content_type), usualType(file)];
  const allows = (/** @type {string} */ range) =>
    types.some((type) => (range.endsWith("*") ? type.startsWith(range.slice(0, -1)) : type === range));
  if (!rules.content_types.some((range) => allows(range.toLowerCase()))) {
    throw refusedFile("file_type", `${name}: the type ${types[1]} is not allowed`);
  }
  const size = file.size ?? source?.size ?? source?.byteLength ?? 0;
  if (size > rules.max_bytes)
    throw refusedFile("too_large", `${name} has ${size} bytes, and the limit is ${rules.max_bytes}`);
}
