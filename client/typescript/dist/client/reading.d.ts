/** Unread messages are fetched until the window has so many events. Older ones are judged by those. */
export const UNREAD_REACH: 2000;
export class Reading {
    constructor(core: import("./core.js").Core);
    /**
     * Reports what is on screen of the shown conversation. Call it after each drawing and scrolling, while the user is there.
     * @param {Event[]} shown the messages whose content is in view
     * @param {Event | null} [reached] the last event in view or above it, if that is not one of them
     */
    see(shown: Event[], reached?: Event | null): void;
    /** For a program without a screen, which has seen what it holds. */
    seeHeld(conversation: Conversation, last: Event): void;
    /**
     * The same rule for a thread. Returns the reply up to which it is read.
     * @param {Conversation} conversation
     * @param {{ replies: Event[], readSeq: number, hasOlder: boolean }} thread the replies that are held, and its mark
     * @param {Event[]} shown
     * @param {Event} reached
     */
    seeThread(conversation: Conversation, { replies, readSeq, hasOlder }: {
        replies: Event[];
        readSeq: number;
        hasOlder: boolean;
    }, shown: Event[], reached: Event): Event | undefined;
    /** Marks everything as read because the user asks for it: also what they have not seen, or cannot read. It works offline. */
    markAll(conversation: Conversation): void;
    welcomed(): void;
    #private;
}
import type { Event } from "../protocol.js";
import type { Conversation } from "../model/conversation.js";
