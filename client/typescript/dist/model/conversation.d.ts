/** Whether an event is about the group itself: shown as a line, not as a message. */
export function isGroupEvent(event: Event): boolean;
/** Whether a direct conversation that was deleted begins again with this event. */
export function reopens(event: Event): boolean;
/** Whether an event marks those before it as read by its sender. */
export function isReading(event: Event): boolean;
export class Conversation {
    /**
     * @param {string} id
     * @param {string} me the user's own id
     * @param {{ encryption: import("../protocol.js").EncryptionPolicy }} [cluster] its features, which a `welcome` can change
     * @param {BlockedUsers} [blocks]
     */
    constructor(id: string, me: string, cluster?: {
        encryption: import("../protocol.js").EncryptionPolicy;
    }, blocks?: BlockedUsers);
    id: string;
    log: Log;
    /** @type {"direct" | "group" | "large_group" | null} `null` while nothing has told */
    kind: "direct" | "group" | "large_group" | null;
    /** @type {string | null} the other user of a direct conversation */
    peerId: string | null;
    /** @type {string | null} of a group */
    name: string | null;
    joinedSeq: number;
    /** The server has no event before this one for the user: what was there may have expired. */
    beginsAtSeq: number;
    /** @type {number | null} the event that ended one's membership; `null` for a member */
    leftSeq: number | null;
    /** The app has deleted all events up to this one. */
    deletedSeq: number;
    /** The newest event when this client first heard of the conversation; 0 until then. */
    sinceSeq: number;
    /** @type {import("./summary.js").Summary | null} from the last row, if that had a preview */
    summary: import("./summary.js").Summary | null;
    /** @type {import("./copies.js").Copy[]} pinned and quoted messages, for when the window does not have them */
    copies: import("./copies.js").Copy[];
    lastAtMs: number;
    /** Whether the server has told of it: a direct conversation begins with its first message. */
    exists: boolean;
    /** `message_no` of the newest message. */
    newestNo: number;
    readSeq: number;
    /** Whether `unread` may include the user's own messages, because another device has moved the mark outside the window. */
    isCountStale: boolean;
    /** The farthest watermarks of the others. */
    others: {
        deliveredSeq: number;
        readSeq: number;
    };
    /** Up to here all events are this user's own, or told to be read. */
    settledSeq: number;
    /** How far this device has marked it as read. `readSeq` also follows the user's other devices. */
    markedSeq: number;
    /** What the server was told of this user's own watermarks. */
    told: {
        deliveredSeq: number;
        readSeq: number;
    };
    /** @type {Map<string, Member> | null} of a group that was looked at, by user id; `null` while not asked */
    members: Map<string, Member> | null;
    /** @type {number | null} */
    memberCount: number | null;
    hasMoreMembers: boolean;
    /** @type {Role | null} one's own, of a group that was looked at */
    role: Role | null;
    /** What all members share: pins, description, who may do what. */
    settings: import("../schemas.generated.js").ConversationSettings;
    /** The latest change of the settings that a row told of: while `settings.seq` is below it, they are fetched. */
    settingsSeq: number;
    keptByServer: import("../schemas.generated.js").Kept;
    /** @type {import("./fields.js").Keeping | null} what the server does not have of `kept` yet */
    keeping: import("./fields.js").Keeping | null;
    /** Text of the draft that only this device has: it is secret, too long, or met another device's. `kept` includes it. */
    localDraft: string;
    /** @type {Record<string, import("./fields.js").DraftDetails | undefined>} by thread; that of the conversation is at "" */
    draftDetails: Record<string, import("./fields.js").DraftDetails | undefined>;
    loadingOlder: boolean;
    repairing: boolean;
    /** @type {Event[]} messages from notifications, shown until the log has them */
    notified: Event[];
    /** How many views draw its messages. While there are any, its window is not trimmed. */
    viewers: number;
    /** @type {number | null} unread messages begin after this `message_no`; `null` where none were when it was shown */
    unreadFromNo: number | null;
    /** Whether the user follows this room, and is not its member. */
    follows: boolean;
    /** Whether it is a room that the user has no row of. Its log is then the room's window, and nothing of it is stored. */
    isOnlyWatched: boolean;
    /** @type {import("../rooms/open-room.js").OpenRoom | null} while a view watches it */
    room: import("../rooms/open-room.js").OpenRoom | null;
    /** Its time in the list until its newest events are known. Only a message is sure to move it. */
    get placeAtMs(): number;
    get isGroup(): boolean;
    /** Whether it is a group with an audience. */
    get isRoom(): boolean;
    /** Whether the user watches or follows it, and so has no role. */
    get isInAudience(): boolean;
    /** A direct conversation with oneself. */
    get isNotes(): boolean;
    /** The user whom a message names in `to`. `null` also where one has a direct conversation from a merge: that would name another. */
    get to(): string | null;
    /** Also true in a room's audience, while the access lasts. */
    get isMember(): boolean;
    /** The client has forgotten it. If the pair meets again, that is another object. */
    get isDeleted(): boolean;
    /** Whether the user can do more than read: is a member, and the app has not closed it. */
    get isActive(): boolean;
    /** The seconds that this user must wait between messages. */
    get slowModeS(): number;
    /**
     * Its own policy for encryption, or else the cluster's.
     * @returns {import("../protocol.js").EncryptionPolicy}
     */
    get encryptionPolicy(): import("../protocol.js").EncryptionPolicy;
    /** Whether the server takes encrypted messages here. */
    get acceptsCiphertext(): boolean;
    /** Whether its settings or the policy say that users write only encrypted here. */
    get refusesPlaintext(): boolean;
    /** Events up to this one were cleared or deleted. */
    get goneSeq(): number;
    get hasStaleSettings(): boolean;
    set readNo(messageNo: number);
    /** `message_no` up to which this user has read. */
    get readNo(): number;
    /** How many messages are not read. */
    get unread(): number;
    /** The same, without those that were deleted or have expired, and in a group without those by blocked users. */
    get unreadVisible(): number;
    /** How many of `unreadVisible` mention the user, or all members. */
    get unreadMentions(): number;
    /** Whether the counts leave out an event, because this is a group and the user blocks its sender. */
    ignores(event: Event): boolean;
    /** Whether `summary` was counted with another block list. */
    get haveBlocksChanged(): boolean;
    /**
     * Which messages notify the user: their own choice, or else the default. `client.keep` sets it.
     * @returns {NotifyChoice}
     */
    get notify(): NotifyChoice;
    /**
     * What it adds to the app's badge.
     * @param {number} nowMs the server's time: `client.clock.now()`
     */
    badgeAt(nowMs: number): number;
    /** How this user keeps it, with changes that are still on their way. */
    get kept(): import("../schemas.generated.js").Kept;
    /** @param {number} nowMs the server's time: `client.clock.now()` */
    isMutedAt(nowMs: number): boolean;
    /** Whether the user hid it and nothing has come since, or the back end hides it and the user has no draft in it. */
    get isHidden(): boolean;
    /** Whether it has `hidden_until_message` and no message. Until its settings are known, an empty one counts too. */
    get awaitsFirstMessage(): boolean;
    /** Whether there are events before the window that this user may read. */
    get hasOlder(): boolean;
    /** Whether one's role in the group is this one, or above it. No role counts in a closed group. */
    mayAs(role: Role): boolean;
    /** How far one's own message of this `seq` has come. */
    progress(seq: number): "read" | "sent" | "delivered";
    /** The other side is known to be this user. */
    setPeer(userId: string): void;
    /** A log of which nothing is held: the rest is fetched when somebody looks. */
    forgetEvents(): void;
    /** Out and in again: what lies before cannot be read, and what is held does not touch it. */
    beginAt(joinedSeq: number): void;
    /** The user can read from this event on. */
    readsFrom(seq: number): void;
    /** Drops what the user has cleared, and counts it as read. Returns whether that has emptied the window. */
    dropCleared(): boolean;
    /** The server knows nothing of our cursor: what is held is of another life. */
    reset(): void;
    /** Drops its row and its events. The name and the settings stay, so that a screen does not flicker. */
    setOnlyWatched(isOnlyWatched: boolean): void;
    applyRow(row: import("../protocol.js").Row): void;
    applyKept(kept: import("../protocol.js").Kept | undefined): void;
    applySettings(settings: import("../protocol.js").Settings | undefined): void;
    /** Unpins held messages that have disappeared or expired, as the server does without an event. Returns whether there were any. */
    dropExpiredPins(): boolean;
    /** Whether an event of one's own may follow something of others that nobody was told to be read. */
    answers({ seq }: Event): boolean;
    /** An event that became the newest of the window. */
    applyEvent(event: Event): void;
    /** A `dm:receipt`. */
    applyReceipt(receipt: import("../protocol.js").Receipt): void;
    /** The marks in a list of members. `others` covers every message, so it leaves out members who joined after this user. */
    applyMarks(members: Member[]): void;
    readUpTo(event: Pick<Event, "seq" | "message_no">): void;
    /**
     * Members as they were at `asOf` or later.
     * @param {Member[]} members
     * @param {boolean} hasMore
     * @param {number} asOf
     */
    setMembers(members: Member[], hasMore: boolean, asOf: number): void;
    /**
     * What is kept of it, with so many of its newest events.
     * @param {number} events
     * @returns {ConversationSnapshot}
     */
    snapshot(events: number): ConversationSnapshot;
    restore({ parts, fields }: ConversationSnapshot): void;
    #private;
}
export type Event = import("../protocol.js").Event;
export type Member = import("../protocol.js").Member;
export type Role = import("../protocol.js").Role;
export type BlockedUsers = {
    has(userId: string): boolean;
    digest: number;
};
export type NotifyChoice = "all" | "mentions" | "nothing";
/**
 * What is kept of a conversation. Its members are not: they are asked for when somebody looks.
 */
export type ConversationSnapshot = {
    id: string;
    parts: {
        asOf: number;
        log: import("./log.js").LogSnapshot;
    };
    fields: Pick<Conversation, Exclude<(typeof KEPT)[number], "follows" | "copies" | "markedSeq">> & Partial<Pick<Conversation, "follows" | "copies" | "markedSeq">>;
};
import { Log } from "./log.js";
declare const KEPT: readonly ["kind", "peerId", "name", "joinedSeq", "leftSeq", "lastAtMs", "exists", "readNo", "newestNo", "readSeq", "markedSeq", "others", "told", "role", "follows", "settings", "settingsSeq", "keptByServer", "beginsAtSeq", "deletedSeq", "sinceSeq", "summary", "copies"];
export {};
