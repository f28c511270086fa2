export class ClientBase {
    /** @param {import("./core.js").Core} core */
    constructor(core: import("./core.js").Core);
    get user(): import("../schemas.generated.js").Profile;
    get userId(): string;
    /** `offline`, `connecting` or `online`. */
    get state(): import("./connection.js").ConnectionState;
    /** Why it does not try again by itself, as the event `stopped` said; else `null`. */
    get stoppedBy(): string | null;
    /** Milliseconds until the next attempt to connect; `null` where none is waited for. */
    get retryInMs(): number | null;
    get isInBackground(): boolean;
    /** Whether the whole list of conversations was fetched, in this run or an earlier one. */
    get isSynced(): boolean;
    /** Whether it is online, and has fetched the rows that changed while it was away. */
    get isCaughtUp(): boolean;
    /** The outbox of all conversations, the oldest first: what is pending or has failed. */
    get unsent(): import("./outbox.js").Outgoing[];
    /** Grows with every change: a snapshot for React's `useSyncExternalStore`. */
    get version(): number;
    /**
     * Returns what ends it.
     * @template {keyof ClientEvents} Name
     * @param {Name} name
     * @param {(...values: ClientEvents[Name]) => void} listener
     * @returns {() => void}
     */
    on<Name extends keyof ClientEvents>(name: Name, listener: (...values: ClientEvents[Name]) => void): () => void;
    /** Connects, and stays connected until `stop`. */
    start(): void;
    /** Resolves once everything is kept. */
    stop(): Promise<void>;
    /** A hint that the network has changed. The client checks for itself, and stays in the background if it is there. */
    network(isReachable: boolean): void;
    /** `network(true)`. In an app that has never called `foreground`, it also ends the background. */
    online(): void;
    /** `network(false)`. */
    offline(): void;
    /**
     * The app goes out of sight. Stores everything, sends what is waiting for up to `timeoutMs`, and disconnects until
     * `foreground`. Resolves with what is still unsent. With `keepsUploads`, running uploads go on after that, and the client
     * connects again for their messages.
     * @overload
     * @param {{ timeoutMs?: number, keepsUploads?: boolean }} options
     * @returns {Promise<Outgoing[]>}
     */
    background(options: {
        timeoutMs?: number;
        keepsUploads?: boolean;
    }): Promise<Outgoing[]>;
    /**
     * The same, for up to three seconds.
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
    /** The app is in front again. A client that was stopped stays so. */
    foreground(): void;
    /**
     * Sets whether nobody is using the app although it stays connected, as in a hidden tab. What arrives meanwhile is still
     * notified on the user's devices.
     */
    setIdle(isIdle: boolean): void;
    /** Asks whether the link still lives; a dead one is noticed within seconds. */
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
     * Ends this sign-in and its notifications if the server answers within `timeoutMs`, and then wipes in any case.
     * @param {{ timeoutMs?: number }} [options]
     * @returns {Promise<{ serverKnows: boolean }>}
     */
    signOutAndWipe({ timeoutMs }?: {
        timeoutMs?: number;
    }): Promise<{
        serverKnows: boolean;
    }>;
    /** Stops for good, and removes all of this user from the device, unsent messages too. Rejects with a `StorageError`. */
    wipe(): Promise<void>;
    /**
     * Any command of docs/reference/protocol.md that makes no event. Resolves with the reply's data.
     * @param {string} type
     * @param {object} [data]
     */
    request(type: string, data?: object): Promise<any>;
    #private;
}
export type ClientEvents = import("./options.js").ClientEvents;
export type Outgoing = import("./outbox.js").Outgoing;
