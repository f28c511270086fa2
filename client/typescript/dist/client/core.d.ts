/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {import("../protocol.js").Profile} Profile */
/** @typedef {import("./options.js").ClientEvents} ClientEvents */
/** @typedef {import("./options.js").ClientOptions} ClientOptions */
export class Core {
    /** @param {ClientOptions} options */
    constructor(options: ClientOptions);
    emitter: Emitter<ClientEvents>;
    /** @type {Profile} */
    user: Profile;
    /** @type {Inbox} */
    inbox: Inbox;
    /** @type {Intake} */
    intake: Intake;
    /** @type {Keeper} */
    keeper: Keeper;
    /** @type {Cache | import("../sqlite/cache.js").SqliteCache | null} */
    cache: Cache | import("../sqlite/cache.js").SqliteCache | null;
    /** @type {import("../sqlite/archive.js").Archive | undefined} stored events that are not in memory */
    archive: import("../sqlite/archive.js").Archive | undefined;
    /** @type {Conversation | null} on screen */
    shown: Conversation | null;
    /** Grows with every change. */
    version: number;
    /** @type {string | null} */
    stoppedBy: string | null;
    /** @type {import("./options.js").EncryptionHook | undefined} */
    encryption: import("./options.js").EncryptionHook | undefined;
    /** @type {import("../files/files.js").Files | undefined} */
    files: import("../files/files.js").Files | undefined;
    /** @type {import("../push/push.js").Push | undefined} */
    push: import("../push/push.js").Push | undefined;
    /** @type {import("../rooms/client-rooms.js").ClientRooms | undefined} */
    rooms: import("../rooms/client-rooms.js").ClientRooms | undefined;
    /** @type {Streams} */
    streams: Streams;
    /** @type {Background} */
    background: Background;
    /** @type {Reading} */
    reading: Reading;
    /** @type {Previews} */
    previews: Previews;
    /** @type {Screen} */
    screen: Screen;
    isWiped: boolean;
    random: typeof fillRandom;
    stores: Store[];
    cacheStore: Store | null;
    features: Features;
    clock: Clock;
    /** @type {Installation} */
    installation: Installation;
    /** Whom this user has blocked: `blocks.has(userId)`. */
    blocks: Blocks;
    connection: Connection;
    conversations: Conversations;
    outbox: Outbox;
    store: Store;
    /** @type {PlaintextGuard} */
    plaintext: PlaintextGuard;
    /** @type {Rest} */
    rest: Rest;
    disappearing: Disappearing;
    unreadable: UnreadableReports;
    settings: SettingsLoader;
    threads: Threads;
    names: Names;
    marker: Marker;
    members: Members;
    /** Who is online: `presence.of(userId)`. */
    presence: Presence;
    /** Who is typing: `typing.in(conversation.id)`; and telling it: `typing.tell(conversation, isTyping)`. */
    typing: Typing;
    sender: Sender;
    history: History;
    /** Making and changing groups. */
    groups: Groups;
    get userId(): string;
    /** What an earlier life left. */
    load(): Promise<void>;
    /** Sends what waits, also what another window has left. */
    flushOutbox(): void;
    /** A conversation as apps see it. A room without a row is there only while it is watched, or has something unsent. */
    find(id: string): import("../model/conversation.js").Conversation | null;
    /** Removes a room from the list and from the storage. Its empty object stays, so that a late push or ack does not list it again. */
    dropRow(conversation: Conversation): void;
    /** Its events or marks have changed. */
    touched(conversation: Conversation): void;
    keep(): Promise<void>;
    changed(): void;
    /** All conversations, the latest first. */
    list(): import("../model/conversation.js").Conversation[];
    /**
     * @param {Conversation} conversation
     * @param {import("../protocol.js").NewMessage} message
     * @param {{ tempId?: string, ifLastMessageNo?: number }} options
     */
    send(conversation: Conversation, message: import("../protocol.js").NewMessage, { tempId, ifLastMessageNo }: {
        tempId?: string;
        ifLastMessageNo?: number;
    }): Promise<import("./outbox.js").Outgoing>;
    /**
     * @param {Conversation} conversation
     * @param {Event} message
     * @param {string} type
     * @param {object} data
     */
    about(conversation: Conversation, message: Event, type: string, data: object): Promise<import("./outbox.js").Outgoing>;
    /**
     * @param {Conversation} conversation
     * @param {string} type
     * @param {object} data
     * @param {string} [tempId]
     * @param {Event} [message] the one that it is about
     * @param {import("../files/types.js").Upload[]} [uploads]
     */
    add(conversation: Conversation, type: string, data: object, tempId?: string, message?: Event, uploads?: import("../files/types.js").Upload[]): Promise<import("./outbox.js").Outgoing>;
    /**
     * Calls `add`, which puts a command into the outbox. With a message that this device encrypts, `encryption_on` is set.
     * @param {Conversation} conversation
     * @param {string} type
     * @param {() => import("./outbox.js").Outgoing} add
     */
    queue(conversation: Conversation, type: string, add: () => import("./outbox.js").Outgoing): import("./outbox.js").Outgoing;
    /** Something of it is in the outbox now. */
    begin(conversation: Conversation): void;
    learnUser(user: Profile): void;
    watchPresence(): void;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Event = import("../protocol.js").Event;
export type Profile = import("../protocol.js").Profile;
export type ClientEvents = import("./options.js").ClientEvents;
export type ClientOptions = import("./options.js").ClientOptions;
import { Emitter } from "../events.js";
import { Inbox } from "./inbox.js";
import { Intake } from "./intake.js";
import { Keeper } from "./keeper.js";
import { Cache } from "../storage/cache.js";
import { Streams } from "./streams.js";
import { Background } from "./background.js";
import { Reading } from "./reading.js";
import { Previews } from "./previews.js";
import { Screen } from "./screen.js";
import { fillRandom } from "../environment.js";
import { Store } from "../storage/store.js";
import { Features } from "./features.js";
import { Clock } from "./clock.js";
import { Installation } from "./installation.js";
import { Blocks } from "./blocks.js";
import { Connection } from "./connection.js";
import { Conversations } from "./conversations.js";
import { Outbox } from "./outbox.js";
import { PlaintextGuard } from "./plaintext.js";
import { Rest } from "./rest.js";
import { Disappearing } from "./disappearing.js";
import { UnreadableReports } from "./unreadable.js";
import { SettingsLoader } from "./settings.js";
import { Threads } from "./threads.js";
import { Names } from "./names.js";
import { Marker } from "./marker.js";
import { Members } from "./members.js";
import { Presence } from "./presence.js";
import { Typing } from "./typing.js";
import { Sender } from "./sender.js";
import { History } from "./history.js";
import { Groups } from "./groups.js";
