/**
 * @param {Core} core
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {AsyncIterable<string>} chunks
 * @param {StreamOptions} options
 */
export function writeStream(core: Core, conversation: import("../model/conversation.js").Conversation, chunks: AsyncIterable<string>, options: StreamOptions): Promise<import("./outbox.js").Outgoing>;
export type Core = import("./core.js").Core;
export type StreamOptions = {
    thread?: string;
    tempId?: string;
    ifLastMessageNo?: number;
};
export type Writing = {
    text: string;
    isOver: boolean;
    refusal?: Error;
};
