/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {import("./outbox.js").Outgoing} Outgoing */
/** @typedef {import("../storage/storage.js").KeyValueStorage} KeyValueStorage */
/** @typedef {import("../storage/storage.js").AsyncStorageLike} AsyncStorageLike */
/**
 * @typedef {object} ClientOptions
 * @property {string} url of a router, or of what balances them: `https://chat.example`
 * @property {string | number} userId whose messages these are: the token's `sub`
 * @property {(refused: string | null) => Promise<string | null> | string | null} token
 *   gives a token: asked at the first connection, and again when the server has refused the last one (`refused` says with
 *   which code) or it is about to expire (`token_expired`).
 *   `null` where the user is signed out; what it throws is tried again later
 * @property {string} platform `ios`, `android`, `web`, …
 * @property {string} version the app's, as `2.10.3`
 * @property {KeyValueStorage | AsyncStorageLike} [storage] keeps the outbox, and the cache. If left out, a web page keeps
 *   the outbox in `localStorage`, and everything else is in memory
 * @property {KeyValueStorage | AsyncStorageLike | null} [cache] another place for rows and windows; `null` for none
 * @property {boolean | "onScreen"} [previews] with `"onScreen"`, the newest rows come first, and only rows on screen get their
 *   last message, presence and fresh profiles: see `client.screen`. With any other value, all rows do
 * @property {import("../environment.js").WebSocketClass} [WebSocket] in place of the global one
 * @property {import("../environment.js").Fetch | null} [fetch] for REST, and for long polling where no WebSocket opens: the global one if
 *   left out, `null` for no polling
 * @property {import("../environment.js").FillRandom} [random] in place of `crypto.getRandomValues`
 * @property {{ attach(client: import("./client.js").Client, host: EncryptionHost): EncryptionHook,
 *   replaceDevice?(): Promise<void>, setEncrypted?(conversation: Conversation, isOn: boolean): Promise<unknown> }} [encryption]
 *   an `Encryption` of the package `tertulia-web-encryption`
 * @property {ReturnType<typeof import("../files/index.js").files>} [files] `files(…)` of `tertulia-client/files`
 * @property {ReturnType<typeof import("../push/index.js").push>} [push] `push()` of `tertulia-client/push`
 * @property {ReturnType<typeof import("../rooms/index.js").rooms>} [rooms] `rooms()` of `tertulia-client/rooms`
 */
/**
 * What an encryption needs beyond the client's public calls.
 * @typedef {object} EncryptionHost
 * @property {string} url
 * @property {() => string | null} token that of the connection
 * @property {() => string} [installation] for the header `Tertulia-Installation`
 * @property {() => void} changed
 * @property {(type: string, data: object) => Promise<any>} request without retries
 * @property {import("../sqlite/decrypted.js").DecryptedTexts} [texts] if the storage is SQLite
 * @property {{ by(message: Event): string[], sentAgain(message: Event, readers: string[]): Promise<void> }} [unreadable] who
 *   cannot read the user's messages, with what the server has of that
 */
/**
 * What the client asks of an encryption.
 * @typedef {object} EncryptionHook
 * @property {(conversation: Conversation, type: string, data: any, message?: Event) => object} writing returns the data to
 *   keep in the outbox, or throws if the server must not see it. `message` is the one that the command is about
 * @property {(item: Outgoing, data?: Outgoing["data"]) => Promise<Outgoing["data"]>} sending resolves with the data to send.
 *   `data` is the item's with its uploaded files
 * @property {(conversation: Conversation) => void} touched its events have changed
 * @property {(conversation: Conversation) => boolean} [mayStream] whether the server may see its text
 * @property {string} [deviceId]
 * @property {(options: { isSigningOut: boolean }) => Promise<number>} [finishBackup] resolves with the number of keys that the
 *   backup still lacks
 * @property {() => void} [reset] the server has gone back to an earlier state
 * @property {() => Promise<void>} [wipe] erases its keys and texts
 * @property {(deviceId: string) => void} keysWaiting
 * @property {(conversation: Conversation, items: (import("../model/timeline.js").TimelineItem | null)[]) => void} reveal
 *   puts decrypted texts into the items
 * @property {(events: Event[]) => Promise<void>} [preload] reads the stored texts of events that are about to be shown
 * @property {(events: Event[]) => Promise<void>} [stored] these events were written to SQLite
 * @property {() => Promise<boolean>} [index] decrypts stored messages for a search. Resolves early with `false` if it takes long
 * @property {(event: Event) => Promise<unknown>} [decrypted] resolves once it has tried to decrypt a message
 * @property {(event: Event) => boolean} [lacksKey] whether this device cannot decrypt a message
 * @property {(event: Event) => string[]} [unreadableBy] the members who cannot read this message of the user's, as far as the
 *   exchange of keys shows
 * @property {(messages: Event[]) => Promise<Event[]>} [lackingKeys] those that it cannot decrypt, once the keys that wait at the
 *   server have been tried
 * @property {(event: Event) => boolean} [isOlderThanDevice] then its sender will not give this device the key
 * @property {(event: Event) => boolean | Promise<unknown>} [awaitsBackup] whether a message lacks its key, and the user has
 *   a backup that this device has not opened. A promise means: not known until it resolves
 * @property {(conversation: Conversation, event: Event) => Promise<object>} [forwarded] the content to forward
 * @property {import("../files/types.js").FileCipher} [files]
 */
/**
 * @typedef {{
 *   change: [],
 *   connection: [state: import("./connection.js").ConnectionState],
 *   message: [event: Event, conversation: Conversation],
 *   acked: [item: Outgoing, event: Event],
 *   failed: [item: Outgoing],
 *   leftOut: [userIds: string[], conversation: Conversation],
 *   notifyRefused: [error: import("../errors.js").CommandError, conversation: Conversation],
 *   deleted: [conversation: Conversation],
 *   signal: [signal: import("../protocol.js").Signal],
 *   stopped: [code: string, ban?: import("../protocol.js").Moderation],
 *   storage: [error: import("../errors.js").StorageError],
 *   hearts: [count: number, conversationId: string],
 *   watched: [message: import("../protocol.js").Event, conversation: import("../model/conversation.js").Conversation],
 * }} ClientEvents
 *
 * - `change`: anything that is shown may have changed; once for all changes of one turn.
 * - `connection`: the state has changed. If the server is too old, `connectionError` says so.
 * - `message`: somebody else's message has arrived, live or while one was away.
 * - `acked`, `failed`: what became of something in the outbox.
 * - `leftOut`: the user has created a group or added members, and these users did not get in. If nobody did, the addition has `failed`.
 * - `notifyRefused`: the server has refused a change of `notify`, and the earlier choice applies again. With `limit_reached`,
 *   10,000 members already get all messages.
 * - `deleted`: the app has deleted a conversation, and the client has dropped what it had of it.
 * - `signal`: a member or the app has sent one.
 * - `hearts`: new hearts in an open room.
 * - `watched`: as `message`, in an open room that the user does not follow. It is no reason to notify.
 * - `stopped`: the client does not try again by itself: `signed_out` (there is no token), `unauthorized` or
 *   `token_expired` (several fresh tokens were refused), `forbidden` (the user is disabled), `client_outdated`,
 *   `wrong_user` (the token is another user's). A user whom a sanction bars from signing in gets `forbidden`, and `ban`.
 * - `storage`: something could not be kept; it goes on in memory.
 */
/**
 * The WebSocket to use; throws a `TypeError` where the options cannot work.
 * @param {Pick<ClientOptions, "WebSocket">} options
 */
export function webSocketOf({ WebSocket }: Pick<ClientOptions, "WebSocket">): import("../environment.js").WebSocketClass;
export type Conversation = import("../model/conversation.js").Conversation;
export type Event = import("../protocol.js").Event;
export type Outgoing = import("./outbox.js").Outgoing;
export type KeyValueStorage = import("../storage/storage.js").KeyValueStorage;
export type AsyncStorageLike = import("../storage/storage.js").AsyncStorageLike;
export type ClientOptions = {
    /**
     * of a router, or of what balances them: `https://chat.example`
     */
    url: string;
    /**
     * whose messages these are: the token's `sub`
     */
    userId: string | number;
    /**
     *   gives a token: asked at the first connection, and again when the server has refused the last one (`refused` says with
     *   which code) or it is about to expire (`token_expired`).
     *   `null` where the user is signed out; what it throws is tried again later
     */
    token: (refused: string | null) => Promise<string | null> | string | null;
    /**
     * `ios`, `android`, `web`, …
     */
    platform: string;
    /**
     * the app's, as `2.10.3`
     */
    version: string;
    /**
     * keeps the outbox, and the cache. If left out, a web page keeps
     * the outbox in `localStorage`, and everything else is in memory
     */
    storage?: import("../storage/storage.js").KeyValueStorage | import("../storage/storage.js").AsyncStorageLike | undefined;
    /**
     * another place for rows and windows; `null` for none
     */
    cache?: import("../storage/storage.js").KeyValueStorage | import("../storage/storage.js").AsyncStorageLike | null | undefined;
    /**
     * with `"onScreen"`, the newest rows come first, and only rows on screen get their
     * last message, presence and fresh profiles: see `client.screen`. With any other value, all rows do
     */
    previews?: boolean | "onScreen" | undefined;
    /**
     * in place of the global one
     */
    WebSocket?: import("../environment.js").WebSocketClass | undefined;
    /**
     * for REST, and for long polling where no WebSocket opens: the global one if
     * left out, `null` for no polling
     */
    fetch?: import("../environment.js").Fetch | null | undefined;
    /**
     * in place of `crypto.getRandomValues`
     */
    random?: import("../environment.js").FillRandom | undefined;
    /**
     * an `Encryption` of the package `tertulia-web-encryption`
     */
    encryption?: {
        attach(client: import("./client.js").Client, host: EncryptionHost): EncryptionHook;
        replaceDevice?(): Promise<void>;
        setEncrypted?(conversation: Conversation, isOn: boolean): Promise<unknown>;
    } | undefined;
    /**
     * `files(…)` of `tertulia-client/files`
     */
    files?: {
        attach: (core: import("./core.js").Core) => Promise<import("../files/files.js").Files>;
    } | undefined;
    /**
     * `push()` of `tertulia-client/push`
     */
    push?: {
        attach: typeof import("../push/push.js").Push.open;
    } | undefined;
    /**
     * `rooms()` of `tertulia-client/rooms`
     */
    rooms?: {
        attach: (core: import("./core.js").Core) => import("../rooms/client-rooms.js").ClientRooms;
    } | undefined;
};
/**
 * What an encryption needs beyond the client's public calls.
 */
export type EncryptionHost = {
    url: string;
    /**
     * that of the connection
     */
    token: () => string | null;
    /**
     * for the header `Tertulia-Installation`
     */
    installation?: (() => string) | undefined;
    changed: () => void;
    /**
     * without retries
     */
    request: (type: string, data: object) => Promise<any>;
    /**
     * if the storage is SQLite
     */
    texts?: import("../sqlite/decrypted.js").DecryptedTexts | undefined;
    /**
     * who
     * cannot read the user's messages, with what the server has of that
     */
    unreadable?: {
        by(message: Event): string[];
        sentAgain(message: Event, readers: string[]): Promise<void>;
    } | undefined;
};
/**
 * What the client asks of an encryption.
 */
export type EncryptionHook = {
    /**
     * returns the data to
     * keep in the outbox, or throws if the server must not see it. `message` is the one that the command is about
     */
    writing: (conversation: Conversation, type: string, data: any, message?: Event) => object;
    /**
     * resolves with the data to send.
     * `data` is the item's with its uploaded files
     */
    sending: (item: Outgoing, data?: Outgoing["data"]) => Promise<Outgoing["data"]>;
    /**
     * its events have changed
     */
    touched: (conversation: Conversation) => void;
    /**
     * whether the server may see its text
     */
    mayStream?: ((conversation: Conversation) => boolean) | undefined;
    deviceId?: string | undefined;
    /**
     * resolves with the number of keys that the
     * backup still lacks
     */
    finishBackup?: ((options: {
        isSigningOut: boolean;
    }) => Promise<number>) | undefined;
    /**
     * the server has gone back to an earlier state
     */
    reset?: (() => void) | undefined;
    /**
     * erases its keys and texts
     */
    wipe?: (() => Promise<void>) | undefined;
    keysWaiting: (deviceId: string) => void;
    /**
     *   puts decrypted texts into the items
     */
    reveal: (conversation: Conversation, items: (import("../model/timeline.js").TimelineItem | null)[]) => void;
    /**
     * reads the stored texts of events that are about to be shown
     */
    preload?: ((events: Event[]) => Promise<void>) | undefined;
    /**
     * these events were written to SQLite
     */
    stored?: ((events: Event[]) => Promise<void>) | undefined;
    /**
     * decrypts stored messages for a search. Resolves early with `false` if it takes long
     */
    index?: (() => Promise<boolean>) | undefined;
    /**
     * resolves once it has tried to decrypt a message
     */
    decrypted?: ((event: Event) => Promise<unknown>) | undefined;
    /**
     * whether this device cannot decrypt a message
     */
    lacksKey?: ((event: Event) => boolean) | undefined;
    /**
     * the members who cannot read this message of the user's, as far as the
     * exchange of keys shows
     */
    unreadableBy?: ((event: Event) => string[]) | undefined;
    /**
     * those that it cannot decrypt, once the keys that wait at the
     * server have been tried
     */
    lackingKeys?: ((messages: Event[]) => Promise<Event[]>) | undefined;
    /**
     * then its sender will not give this device the key
     */
    isOlderThanDevice?: ((event: Event) => boolean) | undefined;
    /**
     * whether a message lacks its key, and the user has
     * a backup that this device has not opened. A promise means: not known until it resolves
     */
    awaitsBackup?: ((event: Event) => boolean | Promise<unknown>) | undefined;
    /**
     * the content to forward
     */
    forwarded?: ((conversation: Conversation, event: Event) => Promise<object>) | undefined;
    files?: import("../files/types.js").FileCipher | undefined;
};
/**
 * - `change`: anything that is shown may have changed; once for all changes of one turn.
 * - `connection`: the state has changed. If the server is too old, `connectionError` says so.
 * - `message`: somebody else's message has arrived, live or while one was away.
 * - `acked`, `failed`: what became of something in the outbox.
 * - `leftOut`: the user has created a group or added members, and these users did not get in. If nobody did, the addition has `failed`.
 * - `notifyRefused`: the server has refused a change of `notify`, and the earlier choice applies again. With `limit_reached`,
 *   10,000 members already get all messages.
 * - `deleted`: the app has deleted a conversation, and the client has dropped what it had of it.
 * - `signal`: a member or the app has sent one.
 * - `hearts`: new hearts in an open room.
 * - `watched`: as `message`, in an open room that the user does not follow. It is no reason to notify.
 * - `stopped`: the client does not try again by itself: `signed_out` (there is no token), `unauthorized` or
 *   `token_expired` (several fresh tokens were refused), `forbidden` (the user is disabled), `client_outdated`,
 *   `wrong_user` (the token is another user's). A user whom a sanction bars from signing in gets `forbidden`, and `ban`.
 * - `storage`: something could not be kept; it goes on in memory.
 */
export type ClientEvents = {
    change: [];
    connection: [state: import("./connection.js").ConnectionState];
    message: [event: Event, conversation: Conversation];
    acked: [item: Outgoing, event: Event];
    failed: [item: Outgoing];
    leftOut: [userIds: string[], conversation: Conversation];
    notifyRefused: [error: import("../errors.js").CommandError, conversation: Conversation];
    deleted: [conversation: Conversation];
    signal: [signal: import("../protocol.js").Signal];
    stopped: [code: string, ban?: import("../protocol.js").Moderation];
    storage: [error: import("../errors.js").StorageError];
    hearts: [count: number, conversationId: string];
    watched: [message: import("../protocol.js").Event, conversation: import("../model/conversation.js").Conversation];
};
