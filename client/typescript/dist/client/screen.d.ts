/** @typedef {import("../model/conversation.js").Conversation} Conversation */
export class Screen {
    /**
     * @param {import("./core.js").Core} core
     * @param {boolean} isActive
     */
    constructor(core: import("./core.js").Core, isActive: boolean);
    /** Whether only what is on screen is fetched. */
    isActive: boolean;
    /** True during `peek`, when reading a value does not count as showing it. */
    isPeeking: boolean;
    /**
     * Reports the rows that a list shows now, replacing its last report. Report no rows when the list is removed.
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
    /** If the changed conversation's row is on screen, schedules an update, which also checks for a new name. */
    changed(conversation: Conversation): void;
    hasPreview(conversation: Conversation): boolean;
    hasPresence(conversation: Conversation): boolean;
    /**
     * Forgets what was on screen. Views read their values again after a `welcome`, and so report what they show.
     */
    welcomed(): void;
    /** Fetches the missing data of the rows on screen, once for all changes in this turn of the event loop. */
    update(): void;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
