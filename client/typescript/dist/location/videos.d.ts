export function isMp4(file: EditedFile): Promise<boolean>;
/**
 * @param {EditedFile} file
 * @param {number} start where the video begins in the file
 */
export function eraseInMp4(file: EditedFile, start: number): Promise<void>;
export type Box = import("./boxes.js").Box;
export type EditedFile = import("./edited-file.js").EditedFile;
