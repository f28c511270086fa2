/** The `temp_id` of a stream's message with this index. It is the same when the call is repeated. */
export function tempIdOf(first: string, part: number): string;
/** Reads chunks, and meanwhile appends what is new. Text beyond a message's limit continues in a further message. */
export class StreamWriter {
    /**
     * @param {(offset: number, text: string) => Promise<unknown>} append
     * @param {(content: string) => Promise<unknown>} send sends a message that is full
     */
    constructor(append: (offset: number, text: string) => Promise<unknown>, send: (content: string) => Promise<unknown>);
    /** The index of the message that is being written. */
    part: number;
    /** Returns the text of the last message, which is not sent yet. Throws early if a message would be refused. */
    write(chunks: Chunks): Promise<string>;
    #private;
}
export type Chunks = Iterable<string | null | undefined> | AsyncIterable<string | null | undefined>;
export type Stream = import("./schemas.generated.js").StreamDelta;
