/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Content} Content */
/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {import("../protocol.js").Profile} Profile */
/** @typedef {import("../protocol.js").WithPayload} WithPayload */
/** @typedef {import("./options.js").ClientOptions} ClientOptions */
/** @typedef {import("./outbox.js").Outgoing} Outgoing */
/** Events that stay in memory of a conversation that nobody looks at. */
export const IDLE_EVENTS_MAX: 200;
export class Client extends ClientBase {
    /** An empty client that never connects, for the time without a user. Its writes reject with `signed_out`. */
    static placeholder(): Client & {
        isPlaceholder: boolean;
    };
    /**
     * A client with what its storage has; not connected yet. Rejects with a `StorageError` where the outbox cannot be read.
     * @param {ClientOptions} options
     * @returns {Promise<Client>}
     */
    static open(options: ClientOptions): Promise<Client>;
    /** Whether it is `Client.placeholder()`. */
    isPlaceholder: boolean;
    /** Who is online: `presence.of(userId)`. */
    presence: import("./presence.js").Presence;
    /** @type {Pick<import("./screen.js").Screen, "show" | "peek">} for a list that reports its rows, with `previews: "onScreen"` */
    screen: Pick<import("./screen.js").Screen, "show" | "peek">;
    /** @type {Pick<import("./reading.js").Reading, "see" | "seeThread" | "markAll">} for screens, which report what they show */
    reading: Pick<import("./reading.js").Reading, "see" | "seeThread" | "markAll">;
    /** @type {Pick<import("./clock.js").Clock, "now" | "onDevice">} the server's time, to compare with that of an event */
    clock: Pick<import("./clock.js").Clock, "now" | "onDevice">;
    /** Whom this user has blocked: `blocks.has(userId)`. */
    blocks: import("./blocks.js").Blocks;
    /** Who is typing: `typing.in(conversation.id)`; and telling it: `typing.tell(conversation, isTyping)`. */
    typing: import("./typing.js").Typing;
    /** Making and changing groups. */
    groups: import("./groups.js").Groups;
    /** Reading threads. To reply in one, `send` with `thread`. */
    threads: import("./threads.js").Threads;
    /** Messages that the server sends later. */
    schedule: Schedule;
    /** Search on the server, and on the device. */
    search: Search;
    /** What the cluster offers: `features.opensDirect`, `.createsGroups`, `.createsEncrypted`. */
    features: import("./features.js").Features;
    signals: Signals;
    /** Messages that are still being written: `streams.in(conversation)`, `streams.write(conversation, chunks)`. */
    streams: import("./streams.js").Streams;
    /** Agents' answers: `answers.stop`, `.retry` and `.decide`. */
    answers: Answers;
    /** @type {import("../files/files.js").ClientFiles | undefined} the files of messages, with the option `files` */
    files: import("../files/files.js").ClientFiles | undefined;
    /** @type {Omit<import("../push/push.js").Push, "wipe"> | undefined} notifications, with the option `push` */
    push: Omit<import("../push/push.js").Push, "wipe"> | undefined;
    /** @type {Pick<import("../rooms/client-rooms.js").ClientRooms, "watch" | "follow" | "unfollow" | "open" | "isVisitor"> | undefined} with the option `rooms` */
    rooms: Pick<import("../rooms/client-rooms.js").ClientRooms, "watch" | "follow" | "unfollow" | "open" | "isVisitor"> | undefined;
    /**
     * Calls the REST API as this user, and renews the token if it is refused. Rejects with a `CommandError`.
     * @param {string} method
     * @param {string} path such as `/v1/devices`
     * @param {object} [body]
     * @param {{ signal?: import("./rest.js").Cancellation }} [options]
     */
    rest(method: string, path: string, body?: object, { signal }?: {
        signal?: import("./rest.js").Cancellation;
    }): Promise<any>;
    /**
     * Reports a message, a user or a conversation to the app's moderators. Resolves with the report's id.
     * @param {import("../protocol.js").ReportTarget} target
     * @param {import("../protocol.js").ReportReason} reason
     * @param {{ comment?: string, temp_id?: string }} [options] calls with the same `temp_id` make one report
     * @returns {Promise<string>}
     */
    report(target: import("../protocol.js").ReportTarget, reason: import("../protocol.js").ReportReason, { comment, temp_id }?: {
        comment?: string;
        temp_id?: string;
    }): Promise<string>;
    /** All conversations, the latest first. */
    list(): import("../model/conversation.js").Conversation[];
    /** `null` where it is not known. */
    conversation(id: string): import("../model/conversation.js").Conversation | null;
    /**
     * The same, but asks the server for an unknown one. `null` if it was deleted or the user has no access. Rejects with `lost`
     * if the server cannot be asked.
     * @param {string} id
     * @returns {Promise<Conversation | null>}
     */
    lookUp(id: string): Promise<Conversation | null>;
    /** The direct conversation with a user, which need not exist yet. */
    direct(userId: string | number): import("../model/conversation.js").Conversation;
    /** The direct conversation that the back end has opened with this user and key; `null` until it is known. */
    keyed(userId: string | number, key: string): import("../model/conversation.js").Conversation | null;
    /** What of a conversation is in the outbox, the oldest first. */
    outgoing(conversation: Conversation): import("./outbox.js").Outgoing[];
    /** Whether the outbox takes no more: what is added then is refused (`OutboxFull`). */
    get isFull(): boolean;
    /**
     * What a conversation looks like, with what waits in the outbox as if it had happened already.
     * @param {Conversation} conversation
     * @param {(ms: number) => number} [dayOf] a number that is the same for times of one day; of UTC if left out
     * @param {number | null} [unreadFromNo] the `message_no` after which the unread line goes; as `show` set it if left out
     */
    timeline(conversation: Conversation, dayOf?: (ms: number) => number, unreadFromNo?: number | null): import("../model/timeline.js").TimelineItem[];
    /**
     * The same for events that the app has fetched: a thread, pinned messages, the context of a search hit.
     * @param {Conversation} conversation
     * @param {Event[]} events the oldest first
     * @param {{ thread?: string, dayOf?: (ms: number) => number }} [options] with `thread`, unsent replies in it are included
     */
    excerpt(conversation: Conversation, events: Event[], { thread, dayOf }?: {
        thread?: string;
        dayOf?: (ms: number) => number;
    }): import("../model/timeline.js").TimelineItem[];
    /** The newest message or line, sent or not, as an item of the timeline. */
    preview(conversation: Conversation): import("../model/timeline.js").MessageItem | import("../model/timeline.js").LineItem | import("../model/timeline.js").ChangeItem | null;
    /** The server's sum until all rows are here; from then on it is kept here. */
    get unreadTotal(): number;
    /**
     * The sum of `unreadVisible`, or of `unreadMentions` where `notify` is `mentions`. It leaves out conversations that are
     * muted, hidden or set to `nothing`.
     */
    get badge(): number;
    /** The name of a user; `undefined` while it is not known: `change` tells when it is. */
    nameOf(userId: string | number): string | undefined;
    /** Whether a user's name is unknown and on its way. False once the server has answered, and while it is unreachable. */
    isNameLoading(userId: string | number): boolean;
    /** A user's name and avatar, also offline. It is the same object until they change. */
    profileOf(userId: string | number): import("../schemas.generated.js").Profile | undefined;
    /** Whether an event is the user's own, also one of an account that was merged into theirs. */
    isMine(event: Pick<import("../protocol.js").Event, "sender_id">): boolean;
    /** A user's name and picture from the app, shown while the server gives none, as for a stranger. */
    met(profile: Profile): void;
    /** The conversation on screen; `null` for none. What is missing of it is fetched, and kept current. */
    show(conversation: Conversation | null): void;
    get shown(): import("../model/conversation.js").Conversation | null;
    /** Fetches all settings of a conversation that is not shown, and keeps them current. */
    watchSettings(conversation: Conversation): void;
    /** Fetches `conversation.members` of a group that is not shown. */
    loadMembers(conversation: Conversation): Promise<void>;
    /**
     * Marks the shown conversation as read: up to and including `message`, or all of it that is held. The mark stops before
     * messages that this device cannot read, and before those with a timer that it does not hold. A screen calls `reading.see`.
     */
    markRead(message?: Event | undefined): void;
    /**
     * Fetches the page before the oldest event held, where there is one.
     * @param {Conversation} conversation
     * @param {{ limit?: number }} [options] 1 to 200 events; 50 if left out
     */
    loadOlder(conversation: Conversation, { limit }?: {
        limit?: number;
    }): Promise<void>;
    /**
     * Loads older pages until an event is held, such as a search hit or a quoted message. Resolves with it, or with `null`
     * if it cannot be had or is more than 2,000 events back.
     * @param {Conversation} conversation
     * @param {{ seq: number } | { id: string }} wanted
     */
    loadUntil(conversation: Conversation, wanted: {
        seq: number;
    } | {
        id: string;
    }): Promise<import("../protocol.js").Event | null>;
    /** Up to 25 events on each side of one, for `excerpt`: from the server, or else from SQLite. */
    around(conversation: Conversation, seq: number): Promise<import("../protocol.js").Event[]>;
    /** Stores on this device, until the user signs out, that they have dismissed a hint. */
    dismiss(hint: string): Promise<void>;
    isDismissed(hint: string): Promise<boolean>;
    /**
     * Whether the conversation is encrypted and this client cannot encrypt. Then a message without `ciphertext` is refused with
     * `encrypted`, and the draft stays on this device.
     */
    needsEncryption(conversation: Conversation): boolean;
    /**
     * For a client without `encryption`: refuses plain messages here from now on. The next client that opens this storage
     * with `encryption` encrypts here.
     */
    encryptLater(conversation: Conversation): Promise<void>;
    /** Whether the server must not see what is written here, as far as this device knows. */
    isEncrypted(conversation: Conversation): boolean;
    /**
     * @param {Conversation} conversation
     * @param {string | import("../protocol.js").NewMessage} content a text, or all fields of a message
     * @param {{ tempId?: string, ifLastMessageNo?: number }} [options] `tempId` where it must be known before: see `newTempId`.
     *   With `ifLastMessageNo` it fails with `conflict` if somebody has written since that message
     */
    send(conversation: Conversation, content: string | import("../protocol.js").NewMessage, options?: {
        tempId?: string;
        ifLastMessageNo?: number;
    }): Promise<import("./outbox.js").Outgoing>;
    /**
     * Replaces the text and the mentions of one's own message. Its other content, such as `reply_to`, `attachments`,
     * `payload` and `custom`, stays where it is not given. `app_data` always stays.
     * @param {Conversation} conversation
     * @param {Event} message
     * @param {string | (Content & WithPayload)} content
     */
    edit(conversation: Conversation, message: Event, content: string | (Content & WithPayload)): Promise<import("./outbox.js").Outgoing>;
    /**
     * Sends a message of another conversation here, with its files, which are not uploaded again. `app_data` and `locked` are not copied.
     * @param {Conversation} conversation
     * @param {Event} message
     * @param {string | Content} [content] in place of its text: needed if it is encrypted, and the client cannot decrypt
     * @param {{ tempId?: string }} [options] as for `send`
     */
    forward(conversation: Conversation, message: Event, content?: string | Content, options?: {
        tempId?: string;
    }): Promise<import("./outbox.js").Outgoing>;
    /**
     * Takes a message back, for everybody and for good.
     * @param {Conversation} conversation
     * @param {Event} message
     */
    erase(conversation: Conversation, message: Event): Promise<import("./outbox.js").Outgoing>;
    /**
     * @param {Conversation} conversation
     * @param {Event} message
     * @param {string} emoji
     * @param {"add" | "remove"} [change]
     */
    react(conversation: Conversation, message: Event, emoji: string, change?: "add" | "remove"): Promise<import("./outbox.js").Outgoing>;
    /**
     * Changes what all members share. It shows in `conversation.settings` once the server has taken it.
     * @param {Conversation} conversation
     * @param {import("../protocol.js").ConversationChange} change
     */
    update(conversation: Conversation, change: import("../protocol.js").ConversationChange): Promise<import("./outbox.js").Outgoing>;
    /**
     * Changes how this user keeps it. It shows in `conversation.kept` at once, and reaches the user's other devices.
     * If the server refuses `notify`, the client takes it back and emits `notifyRefused`.
     * @param {Conversation} conversation
     * @param {import("../protocol.js").KeptChange} change
     */
    keep(conversation: Conversation, change: import("../protocol.js").KeptChange): Promise<void>;
    /**
     * Stores what only this device has of a draft, in `conversation.draftDetails`. Without `details` it is removed.
     * @param {Conversation} conversation
     * @param {string} thread the id of its first message, or "" for the conversation itself
     * @param {import("../model/fields.js").DraftDetails} [details]
     */
    keepDraftDetails(conversation: Conversation, thread: string, details?: import("../model/fields.js").DraftDetails): Promise<void>;
    /**
     * Offers a fetched message for `conversation.copies`, which keep it while it is pinned or quoted. Without `copy`, removes it.
     * @param {Conversation} conversation
     * @param {string} messageId
     * @param {import("../model/copies.js").Copy} [copy]
     */
    keepCopy(conversation: Conversation, messageId: string, copy?: import("../model/copies.js").Copy): void;
    /** Removes the history so far from all of this user's devices, for good. The other members keep it. */
    clear(conversation: Conversation): Promise<void>;
    /** What has failed is tried again, as something new. */
    retry(item: Outgoing): Promise<import("./outbox.js").Outgoing>;
    /** Forgets what has failed, or cancels an upload. A group that was not made, or not joined, takes with it what was to be said there. */
    discard(item: Outgoing): void;
    /**
     * Replaces the text and the mentions of a message in the outbox, which keeps its place. One that has failed is tried again.
     * @param {Outgoing} item
     * @param {string | (Content & WithPayload)} content
     */
    editUnsent(item: Outgoing, content: string | (Content & WithPayload)): Promise<import("./outbox.js").Outgoing>;
    /** Takes a message out of the outbox. Unlike `discard`, it also deletes the message if the server turns out to have it. */
    withdraw(item: Outgoing): Promise<void>;
    /** A new `temp_id`: for what is encrypted with it before it is sent. */
    newTempId(): string;
    /**
     * Rejects with `encrypted` if the server must not see the conversation's content. It fetches the settings if necessary.
     * For what the app sends by itself, such as an upload.
     */
    checkPlaintext(conversation: Conversation): Promise<void>;
    /** @param {Omit<Profile, "user_id">} change */
    setProfile(change: Omit<Profile, "user_id">): Promise<void>;
    /**
     * @param {string | number} userId
     * @param {boolean} blocked
     */
    setBlocked(userId: string | number, blocked: boolean): Promise<void>;
    /**
     * A page of those who have reacted to a message.
     * @param {Conversation} conversation
     * @param {Event} message
     * @param {{ emoji?: string, after?: string, limit?: number }} [options] `after` is the last user of the page before
     * @returns {Promise<{ users: { user_id: string, emojis: string[] }[], has_more: boolean }>}
     */
    reactors(conversation: Conversation, message: Event, options?: {
        emoji?: string;
        after?: string;
        limit?: number;
    }): Promise<{
        users: {
            user_id: string;
            emojis: string[];
        }[];
        has_more: boolean;
    }>;
    /**
     * Removes another user's reaction. Only for admins, and it needs a connection.
     * @param {Conversation} conversation
     * @param {Event} message
     * @param {string} emoji
     * @param {string} userId as `reactors` gives it
     */
    removeReaction(conversation: Conversation, message: Event, emoji: string, userId: string): Promise<void>;
    /**
     * A page of a group's bans, for its admins. Only the back end can lift one that is `locked`.
     * @param {Conversation} conversation
     * @param {{ after?: string, limit?: number }} [options] `after` is the last user of the page before
     * @returns {Promise<{ bans: { user_id: string, created_by: string, created_at_ms: number, locked?: boolean }[], has_more: boolean }>}
     */
    bans(conversation: Conversation, options?: {
        after?: string;
        limit?: number;
    }): Promise<{
        bans: {
            user_id: string;
            created_by: string;
            created_at_ms: number;
            locked?: boolean;
        }[];
        has_more: boolean;
    }>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Content = import("../protocol.js").Content;
export type Event = import("../protocol.js").Event;
export type Profile = import("../protocol.js").Profile;
export type WithPayload = import("../protocol.js").WithPayload;
export type ClientOptions = import("./options.js").ClientOptions;
export type Outgoing = import("./outbox.js").Outgoing;
import { ClientBase } from "./client-base.js";
import { Schedule } from "./schedule.js";
import { Search } from "./search.js";
import { Signals } from "./signals.js";
import { Answers } from "../answers/answers.js";
