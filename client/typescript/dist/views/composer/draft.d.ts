/**
 * Merges an input that could not be sent with what the user has typed since.
 * @param {Input} failed
 * @param {Input} since
 * @returns {Input}
 */
export function joined(failed: Input, since: Input): Input;
export function emptyInput(): Input;
export function targetIdOf({ target, storedTarget }: Input): string | undefined;
export class Draft {
    constructor(client: Client, thread?: string);
    input: Input;
    /** Applies a change of the stored text to the input. */
    load(conversation: Conversation): void;
    /**
     * @param {Conversation} conversation
     * @param {Input[]} waiting what was sent and is not in the outbox yet, so that it survives a restart as a draft
     */
    save(conversation: Conversation, waiting: Input[]): void;
    #private;
}
export type Input = {
    text: string;
    /**
     * the message that it replies to, or that is being edited
     */
    target: MessageItem | null;
    /**
     * the id of the message that it replied to before a restart, until that is loaded
     */
    storedTarget?: string | undefined;
    files: import("./types.js").ComposerFile[];
    /**
     * the ids of chosen suggestions
     */
    picked: string[];
};
import type { Conversation } from "../../index.js";
import type { Client } from "../../index.js";
import type { MessageItem } from "../../index.js";
