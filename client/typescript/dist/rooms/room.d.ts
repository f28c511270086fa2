export class Room {
    /**
     * @param {RoomFeed} feed
     * @param {import("./rooms.js").RoomSession} session
     */
    constructor(feed: RoomFeed, session: import("./rooms.js").RoomSession);
    /** `connecting`, `watching` or `ended`. An ended room has no messages. */
    get state(): "connecting" | "watching" | "ended";
    /** Grows with every change: a snapshot for React's `useSyncExternalStore`. */
    get version(): number;
    get name(): string;
    /** The room's settings; `null` until the first page has arrived. */
    get settings(): import("../schemas.generated.js").ConversationSettings | null;
    /** The number of sessions that watch. */
    get viewers(): number;
    /** Up to 300 messages, the oldest first: as edited, with replies in threads, and without deleted ones or those of blocked users. */
    get messages(): Event[];
    /** The pinned messages, the last one first, also those from before `messages`. */
    get pinned(): Event[];
    /**
     * The messages that the back end is still writing, each with its `text` so far.
     * @returns {StreamDelta[]}
     */
    get streams(): StreamDelta[];
    /** Whether `loadEarlier` may find more. Never for a visitor. */
    get hasEarlier(): boolean | undefined;
    /** A sender's `name` and `avatar_url`. */
    profileOf(userId: string): import("../schemas.generated.js").Profile | undefined;
    /** Whether a sender is one of the room's hosts. A name proves nothing, because users can choose theirs. */
    isHost(userId: string): boolean;
    /** The `url` of an attachment's `key`, in a room with `visitors`. Elsewhere, use `client.files.link(message, index)`. */
    linkOf(key: string): import("../schemas.generated.js").RoomFile | undefined;
    /**
     * Listens for `change`, `hearts` (a number), `signal` or `ended` (an error's code, or `closed`). Returns a function that stops it.
     * @template {keyof RoomEvents} Name
     * @param {Name} name
     * @param {(...values: RoomEvents[Name]) => void} listener
     */
    on<Name extends keyof RoomEvents>(name: Name, listener: (...values: RoomEvents[Name]) => void): () => void;
    /** Adds up to 50 earlier messages. */
    loadEarlier(): Promise<void>;
    /**
     * Resolves once the message is stored. Like all writes, it retries for 20 s and has no outbox. To try again after that, pass the same `temp_id` both times.
     * @param {Content & { thread?: string, temp_id?: string }} message
     */
    send(message: Content & {
        thread?: string;
        temp_id?: string;
    }): Promise<Event>;
    edit(message: Event, content: string): Promise<Event>;
    /** Deletes a message. An admin can delete anybody's. */
    delete(message: Event): Promise<Event>;
    /**
     * Adds or removes a reaction. With over 100 viewers, the user's reactions from before the last page lack `mine`,
     * except for votes.
     */
    react(message: Event, emoji: string, change?: "add" | "remove"): Promise<Event>;
    /** Removes another user's reaction. Only for admins. */
    removeReaction(message: Event, emoji: string, userId: string): Promise<Event>;
    /** Bans a user. Only for admins. `removeMessages` also deletes the user's messages and reactions here. */
    ban(userId: string, { removeMessages }?: {
        removeMessages?: boolean | undefined;
    }): Promise<Event>;
    /** Sends a heart, which may be lost. */
    heart(): void;
    /** Stops watching. */
    close(): void;
    #private;
}
import type { Event } from "../protocol.js";
import type { StreamDelta } from "../protocol.js";
import type { RoomEvents } from "./feed.js";
import type { Content } from "../protocol.js";
import type { RoomFeed } from "./feed.js";
