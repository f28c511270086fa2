export function eraseInTags(file: EditedFile): Promise<void>;
export function hasTags(file: EditedFile): Promise<boolean>;
export type EditedFile = import("./edited-file.js").EditedFile;
