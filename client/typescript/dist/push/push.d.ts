/** @typedef {import("../client/core.js").Core} Core */
/** @typedef {{ platform: string, version: string }} App */
/** Minutes since midnight. `time_zone` is a name such as `Europe/Madrid`; `utc_offset` is in minutes.
 * @typedef {{ from_minute: number, to_minute: number, time_zone?: string, utc_offset?: number }} QuietHours
 */
export class Push {
    static open(core: Core, app: App): Promise<Push>;
    constructor(core: Core, app: App);
    /** `pending` while a registration or a removal has not reached the server. */
    get state(): "none" | "refused" | "pending" | "registered";
    /** Why the last attempt failed. */
    get error(): import("../errors.js").CommandError | null;
    get deviceId(): string | null;
    /** Stores the registration. It is sent when the client is online, and replaces the device of an earlier token. */
    register(registration: import("./device.js").Registration): Promise<void>;
    /** Ends notifications on this device. Resolves once that is stored. */
    unregister(): Promise<void>;
    /** Resolves when the attempt that is under way has ended, or after `timeoutMs`. */
    settled({ timeoutMs }?: {
        timeoutMs?: number;
    }): Promise<void>;
    /** @returns {Promise<{ previews: boolean, quiet_hours: QuietHours | null }>} */
    preferences(): Promise<{
        previews: boolean;
        quiet_hours: QuietHours | null;
    }>;
    /** Whether notifications show the message, on all of the user's devices. */
    setPreviews(enabled: boolean): Promise<void>;
    /** Sets quiet hours; `null` turns them off. Without a zone or an offset, the device's zone applies. */
    setQuietHours(hours: QuietHours | null): Promise<void>;
    /**
     * Imports a notification, so that its conversation opens with its message, even offline. Returns `null` if the
     * notification is not Tertulia's, or is another user's.
     * @param {unknown} payload as for `parseNotification`
     * @param {{ title?: string }} [shown] its title, which names the conversation until the client knows better
     */
    take(payload: unknown, { title }?: {
        title?: string;
    }): import("./payload.js").PushData | null;
    /** The title of a conversation's latest notification. Views show it while they have no other. */
    titleOf(conversationId: string): string | undefined;
    /** Called by `client.wipe`. */
    wipe(): Promise<void>;
    #private;
}
export type Core = import("../client/core.js").Core;
export type App = {
    platform: string;
    version: string;
};
/**
 * Minutes since midnight. `time_zone` is a name such as `Europe/Madrid`; `utc_offset` is in minutes.
 */
export type QuietHours = {
    from_minute: number;
    to_minute: number;
    time_zone?: string;
    utc_offset?: number;
};
