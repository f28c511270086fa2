/**
 * The boxes in a range, up to the first that has no valid size. One that is cut off ends with the range.
 * @param {EditedFile} file
 * @param {{ body: number, end: number }} range
 */
export function boxesIn(file: EditedFile, { body, end }: {
    body: number;
    end: number;
}): Promise<Box[]>;
/** Turns the box into padding. */
export function eraseBox(file: EditedFile, { start, body, end }: Box): Promise<void>;
export type EditedFile = import("./edited-file.js").EditedFile;
/**
 * the offsets of its header, its body and its end
 */
export type Box = {
    type: string;
    start: number;
    body: number;
    end: number;
};
