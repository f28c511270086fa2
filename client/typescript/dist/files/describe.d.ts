/** Describes a file. Details that the server would refuse are left out, so that the file is still sent. */
export function describe(file: import("./types.js").NewFile): {
    name: string;
    content_type: string;
    width: number | undefined;
    height: number | undefined;
    duration_ms: number | undefined;
    placeholder: string | undefined;
    waveform: string | undefined;
};
/** A new name in the store. It keeps only the extension, by which phones choose a viewer. */
export function storeName(core: Core, name: string): string;
export function prefixOf(core: Core): string;
export function ageMsOf(storeName: string): number;
export type Core = import("../client/core.js").Core;
