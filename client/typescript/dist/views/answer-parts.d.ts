/**
 * @param {AnswerPart[]} parts
 * @param {BlockContext} context
 */
export function blocksOf(parts: AnswerPart[], context: BlockContext): (TextBlock | ToolBlock | FileBlock | DataBlock)[];
/** Each source once. */
export function sourcesOf(parts: AnswerPart[]): Reference[];
/**
 * What an open tool call shows, as plain text that wraps. `label` is a key of the texts' section `answer`. An input that needs
 * approval is never cut, and has its invisible characters as escapes.
 * @param {ToolBlock} block
 * @returns {{ label: "input" | "output" | "error", text: string }[]}
 */
export function toolDetails({ part, approval }: ToolBlock): {
    label: "input" | "output" | "error";
    text: string;
}[];
/**
 * The app's renderer for a block, by `tool-NAME` or `data-NAME`. It replaces the built-in block, which is drawn if it throws. A tool
 * call with an `approval` keeps its built-in block below the app's, so that no renderer can hide what is approved.
 * @template Renderer
 * @param {Record<string, Renderer> | undefined} partTypes
 * @param {AnswerBlock} block
 * @returns {{ renderer: Renderer, keepsBuiltIn: boolean } | null}
 */
export function partTypeOf<Renderer>(partTypes: Record<string, Renderer> | undefined, block: AnswerBlock): {
    renderer: Renderer;
    keepsBuiltIn: boolean;
} | null;
/**
 * A part of the AI SDK's `UIMessage`.
 */
export type AnswerPart = {
    type: string;
    [field: string]: any;
};
export type BlockBase = {
    /**
     * stays the same while the answer grows
     */
    key: string;
    part: AnswerPart;
    /**
     * some of it is in a file: call `client.answers.load` when the block is open, or the app draws it
     */
    isStored: boolean;
};
/**
 * Markdown. Reasoning is folded. `isGrowing` is the parser's `isUnfinished`.
 */
export type TextBlock = BlockBase & {
    type: "text" | "reasoning";
    text: string;
    isGrowing: boolean;
};
/**
 * `unfinished`: the answer ended without a result.
 */
export type ToolState = "running" | "waiting" | "done" | "failed" | "denied" | "unfinished";
/**
 * Folded, with `toolDetails` inside. With `staysOpen` the user is asked to approve it, and must see all of its input.
 */
export type ToolBlock = BlockBase & {
    type: "tool";
    title: string;
    state: ToolState;
    staysOpen: boolean;
    approval?: ShownApproval;
};
/**
 * `url` is a safe web address, to be shown with its `host`, and never fetched.
 */
export type Reference = {
    title: string;
    url?: string;
    host?: string;
};
/**
 * With `attachment`, it is drawn like any file of that message. Otherwise it is a link, or only a name, which may be empty.
 */
export type FileBlock = BlockBase & Reference & {
    type: "file";
    attachment?: {
        message: MessageItem;
        file: ShownFile;
    };
};
/**
 * Only the app's renderer draws it.
 */
export type DataBlock = BlockBase & {
    type: "data";
};
export type AnswerBlock = TextBlock | ToolBlock | FileBlock | DataBlock;
export type BlockContext = {
    isWriting: boolean;
    approvalOf: (part: AnswerPart) => ShownApproval | undefined;
    /**
     * the back end is expected to go on with the answer
     */
    willContinue: boolean;
    attachmentOf: (stored: {
        event: Event;
        index: number;
    }) => FileBlock["attachment"];
};
import type { ShownApproval } from "./answers.js";
import type { MessageItem } from "../index.js";
import type { ShownFile } from "./content.js";
import type { Event } from "../index.js";
