export function isPicture(file: EditedFile): Promise<boolean>;
export function eraseInPicture(file: EditedFile): Promise<void>;
export type EditedFile = import("./edited-file.js").EditedFile;
