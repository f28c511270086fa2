/** @import { Chunk } from "../answers/chunks.js" */
export class ChunkCursor {
    /** What is new since the last call, as copies, because the SDK changes the chunks that it gets. */
    advance(chunks: Chunk[]): {
        [field: string]: any;
        type: string;
    }[];
    #private;
}
import type { Chunk } from "../answers/chunks.js";
