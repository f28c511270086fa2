/**
 * @param {Core} core
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {Chunks} chunks
 * @param {StreamOptions} options
 */
export function writeStream(core: Core, conversation: import("../model/conversation.js").Conversation, chunks: Chunks, options: StreamOptions): Promise<import("./outbox.js").Outgoing>;
export type Core = import("./core.js").Core;
export type StreamOptions = {
    thread?: string;
    tempId?: string;
    ifLastMessageNo?: number;
};
export type Chunks = Iterable<string | null | undefined> | AsyncIterable<string | null | undefined>;
export type Writing = {
    text: string;
    isOver: boolean;
    refusal?: Error;
};
