/** @import { CommandError } from "../errors.js" */
/**
 * The fields of `POST /v1/devices/register`.
 * @typedef {object} Registration
 * @property {string} token
 * @property {string} [platform] `ios`, `android` or `web`; the client's if left out
 * @property {string} [app_version] the client's `version` if left out
 * @property {"fcm" | "apns" | "expo" | "webhook" | "webpush"} [provider]
 * @property {string} [app] the name of a set of credentials
 * @property {boolean} [sandbox] for APNs
 * @property {string} [language]
 * @property {boolean} [events] notifications carry their message
 * @property {boolean} [withdraw] the device gets withdrawals
 * @property {boolean} [draws] on Android: `true` if the app draws notifications from data messages, `false` if the system
 *   must. The cluster decides if it is left out
 * @property {boolean} [shared] other users are signed in on this device too
 */
export class Device {
    constructor(core: import("../client/core.js").Core);
    /** @type {Promise<void> | null} */
    running: Promise<void> | null;
    /** @type {CommandError | null} */
    error: CommandError | null;
    load(): Promise<void>;
    get state(): "none" | "refused" | "pending" | "registered";
    get id(): string | null;
    want(registration: Registration | null): Promise<void>;
    /** Forgets the device without notifying the server. */
    forget(): Promise<void>;
    #private;
}
/**
 * The fields of `POST /v1/devices/register`.
 */
export type Registration = {
    token: string;
    /**
     * `ios`, `android` or `web`; the client's if left out
     */
    platform?: string | undefined;
    /**
     * the client's `version` if left out
     */
    app_version?: string | undefined;
    provider?: "fcm" | "apns" | "expo" | "webhook" | "webpush" | undefined;
    /**
     * the name of a set of credentials
     */
    app?: string | undefined;
    /**
     * for APNs
     */
    sandbox?: boolean | undefined;
    language?: string | undefined;
    /**
     * notifications carry their message
     */
    events?: boolean | undefined;
    /**
     * the device gets withdrawals
     */
    withdraw?: boolean | undefined;
    /**
     * on Android: `true` if the app draws notifications from data messages, `false` if the system
     * must. The cluster decides if it is left out
     */
    draws?: boolean | undefined;
    /**
     * other users are signed in on this device too
     */
    shared?: boolean | undefined;
};
import type { CommandError } from "../errors.js";
