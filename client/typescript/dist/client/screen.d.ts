/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** The level of `conversation:previews` and `profile:sync`. */
export const SCREENS_LEVEL: 19;
export class Screen {
    /**
     * @param {import("./core.js").Core} core
     * @param {boolean} isWanted
     */
    constructor(core: import("./core.js").Core, isWanted: boolean);
    /** Whether a read now does not count as showing. */
    isPeeking: boolean;
    /** Whether only what is on screen is fetched. An older cluster sends all previews with their rows. */
    get isActive(): boolean;
    /**
     * Reports the rows that a list shows now, in place of its last report. Report none when the list goes.
     * @param {object} list any object that stands for the list
     * @param {readonly string[]} conversationIds
     */
    show(list: object, conversationIds: readonly string[]): void;
    /**
     * Runs `read`. The previews, presence and known names that it reads do not count as on screen.
     * @template T
     * @param {() => T} read
     */
    peek<T>(read: () => T): T;
    readPreview({ id }: Conversation): void;
    readPresence(userId: string): void;
    /** A row that has news is checked for a new name. */
    changed(conversation: Conversation): void;
    hasPreview(conversation: Conversation): boolean;
    hasPresence(conversation: Conversation): boolean;
    /** Views read again after a welcome, so what they no longer show is forgotten. */
    welcomed(): void;
    /** Fetches what the screen lacks, once for all changes of this turn. */
    update(): void;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
