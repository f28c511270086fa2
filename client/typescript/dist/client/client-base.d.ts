export class ClientBase {
    /** @param {import("./core.js").Core} core */
    constructor(core: import("./core.js").Core);
    get user(): import("../schemas.generated.js").Profile;
    get userId(): string;
    /** `offline`, `connecting` or `online`. */
    get state(): import("./connection.js").ConnectionState;
    /** Why the client has stopped reconnecting, as in the event `stopped`; otherwise `null`. */
    get stoppedBy(): string | null;
    /**
     * An error with the code `server_outdated` while the server is too old for this client; otherwise `null`. The client
     * stays offline, keeps its outbox, and tries again until the server is upgraded.
     */
    get connectionError(): import("../errors.js").CommandError | null;
    /** Milliseconds until the next attempt to connect; `null` if none is scheduled. */
    get retryInMs(): number | null;
    get isInBackground(): boolean;
    /** Whether the whole list of conversations was fetched, in this run or an earlier one. */
    get isSynced(): boolean;
    /**
     * Whether the client is online, and has fetched the conversations that changed while it was offline. Names, blocks and
     * older events follow a moment later, with a `change`.
     */
    get isCaughtUp(): boolean;
    /** The outbox of all conversations, the oldest first: what is pending or has failed. */
    get unsent(): import("./outbox.js").Outgoing[];
    /** Grows with every change: a snapshot for React's `useSyncExternalStore`. */
    get version(): number;
    /**
     * Adds a listener, and returns a function that removes it.
     * @template {keyof ClientEvents} Name
     * @param {Name} name
     * @param {(...values: ClientEvents[Name]) => void} listener
     * @returns {() => void}
     */
    on<Name extends keyof ClientEvents>(name: Name, listener: (...values: ClientEvents[Name]) => void): () => void;
    /** Connects, and stays connected until `stop`. */
    start(): void;
    /** Disconnects. Resolves once everything is stored. */
    stop(): Promise<void>;
    /** Reports a network change. It is only a hint, and does not end the background. */
    network(isReachable: boolean): void;
    /** The same as `network(true)`. In an app that has never called `foreground`, it also ends the background. */
    online(): void;
    /** The same as `network(false)`. */
    offline(): void;
    /**
     * Reports that the app has gone to the background. Stores everything, sends what is waiting for up to `timeoutMs`,
     * and disconnects until `foreground`. Resolves with what is still unsent. With `keepsUploads`, running uploads go on
     * after that, and the client connects again for their messages.
     * @overload
     * @param {{ timeoutMs?: number, keepsUploads?: boolean }} options
     * @returns {Promise<Outgoing[]>}
     */
    background(options: {
        timeoutMs?: number;
        keepsUploads?: boolean;
    }): Promise<Outgoing[]>;
    /**
     * Enters the background, sending for up to three seconds.
     * @overload
     * @returns {Promise<void>}
     */
    background(): Promise<void>;
    /**
     * Sends the outbox for up to `timeoutMs`, as from a background task. A client that is stopped or in the background
     * connects for that, and disconnects again. Resolves with what is still pending.
     * @param {{ timeoutMs?: number }} [options]
     */
    flush({ timeoutMs }?: {
        timeoutMs?: number;
    }): Promise<import("./outbox.js").Outgoing[]>;
    /** Reports that the app is in the foreground again. A stopped client stays stopped. */
    foreground(): void;
    /**
     * Sets whether the app is connected but unused, as in a hidden tab. Messages that arrive meanwhile still cause
     * notifications on the user's devices.
     */
    setIdle(isIdle: boolean): void;
    /** Pings the server, so that a dead connection is noticed within seconds. */
    probe(): void;
    /**
     * The user's sessions, this one first.
     * @returns {Promise<import("../protocol.js").Session[]>}
     */
    sessions(): Promise<import("../protocol.js").Session[]>;
    /**
     * Signs out a scope or a listed session, and stops if that includes this client.
     * @param {import("../protocol.js").SignOut} which
     */
    signOut(which?: import("../protocol.js").SignOut): Promise<void>;
    /**
     * Ends this sign-in and its notifications if the server answers within `timeoutMs`, and then wipes in any case. If a
     * key backup is unfinished, it first waits up to `timeoutMs` for the backup.
     * @param {{ timeoutMs?: number }} [options]
     * @returns {Promise<{ serverKnows: boolean, isBackupUnfinished?: boolean }>}
     */
    signOutAndWipe({ timeoutMs }?: {
        timeoutMs?: number;
    }): Promise<{
        serverKnows: boolean;
        isBackupUnfinished?: boolean;
    }>;
    /**
     * Stops permanently, and removes all of the user's data, including unsent messages. May reject with a `StorageError`.
     */
    wipe(): Promise<void>;
    /**
     * Sends any command of docs/reference/commands.md that creates no event. Resolves with the reply's data.
     * @param {string} type
     * @param {object} [data]
     */
    request(type: string, data?: object): Promise<any>;
    #private;
}
export type ClientEvents = import("./options.js").ClientEvents;
export type Outgoing = import("./outbox.js").Outgoing;
