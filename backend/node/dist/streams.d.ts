/** Reads chunks, and meanwhile appends what is new. */
export class StreamWriter {
    /** @param {(offset: number, text: string) => Promise<unknown>} append */
    constructor(append: (offset: number, text: string) => Promise<unknown>);
    /** Returns the whole text. Throws early if its message would be refused. */
    write(chunks: Chunks): Promise<string>;
    #private;
}
export type Chunks = Iterable<string | null | undefined> | AsyncIterable<string | null | undefined>;
export type Stream = import("./schemas.generated.js").StreamDelta;
