export function eraseEmbedded(file: EditedFile, start?: number, end?: number): Promise<void>;
/**
 * Erases the GPS directory and the values that it points to. Data that is not Exif stays.
 * @param {EditedFile} file
 * @param {number} start of the TIFF header, from which all offsets count
 */
export function eraseInExif(file: EditedFile, start: number): Promise<void>;
export type EditedFile = import("./edited-file.js").EditedFile;
