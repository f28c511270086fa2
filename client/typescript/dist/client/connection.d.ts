export class Connection {
    /** @param {ConnectionParts} parts */
    constructor(parts: ConnectionParts);
    /** @type {CommandError | null} set from a `welcome` of a server that is too old, until one of a server that is not */
    error: CommandError | null;
    get state(): ConnectionState;
    get isOnline(): boolean;
    get token(): string | null;
    get isStopped(): boolean;
    /** How long until the next attempt, in milliseconds; `null` where none is waited for. */
    get retryInMs(): number | null;
    start(): void;
    stop(): void;
    /** Now instead of after the wait. */
    reconnectNow(): void;
    /** Replaces the connection in a moment. Returns whether there is one. */
    replace(): boolean;
    /** Asks whether the link still lives; a dead one is dropped within seconds. */
    probe(): void;
    /**
     * Resolves with the reply's data; rejects with a `CommandError`. Commands go out in the order of the calls.
     * @param {string} type
     * @param {object} [data]
     * @param {(reply: any) => void} [heard] is given the reply before any push that follows it; the promise may be later
     * @returns {Promise<any>}
     */
    request(type: string, data?: object, heard?: (reply: any) => void): Promise<any>;
    /** Sends a command that may be lost. */
    sendWithoutReply(type: string, data: object): void;
    #private;
}
export type Welcome = import("../protocol.js").Welcome;
export type Refusal = import("../protocol.js").Refusal;
export type ConnectionParts = {
    /**
     * of the endpoint
     */
    url: string;
    WebSocket: import("../environment.js").WebSocketClass;
    fetch?: import("../environment.js").Fetch | null | undefined;
    /**
     *   asked for one, with the code with which the last one was refused; `null` where there is none any more
     */
    token: (refused: string | null) => Promise<string | null>;
    /**
     * the data of the hello
     */
    hello: (token: string) => object;
    installation?: {
        id: string;
        end(): void;
    } | undefined;
    /**
     * returns why it is not for us, where it is not
     */
    welcome: (welcome: Welcome) => string | null;
    push: (type: string, data: any) => void;
    state: (state: ConnectionState) => void;
    /**
     * trying again is of no use before somebody asks for it
     */
    stopped: (code: string, ban?: Refusal["moderation"]) => void;
};
export type ConnectionState = "offline" | "connecting" | "online";
export type Request = {
    type: string;
    data: unknown;
    resolve: (data: any) => void;
    reject: (error: CommandError) => void;
};
export type Envelope = {
    id?: number;
    type?: string;
    data?: any;
    error?: Refusal;
};
import { CommandError } from "../errors.js";
