export class Features {
    /**
     * @param {string} userKey
     * @param {import("../storage/store.js").Store | null} store
     */
    constructor(userKey: string, store: import("../storage/store.js").Store | null);
    /** Whether users may start direct conversations. */
    opensDirect: boolean;
    createsGroups: boolean;
    /** Whether users may create groups with the setting `encrypted`. */
    createsEncrypted: boolean;
    /**
     * @type {import("../protocol.js").EncryptionPolicy} the default policy, for conversations that have none of their own
     */
    encryption: import("../protocol.js").EncryptionPolicy;
    /** @type {import("../protocol.js").UploadRules | undefined} the files that the cluster accepts, if it reports that */
    uploads: import("../protocol.js").UploadRules | undefined;
    /** @type {string[]} the fields of the profile that only the app sets: any of `name`, `avatar_url` and `custom` */
    lockedProfileFields: string[];
    /** Whether the user is in a team, and so can list its open groups. */
    browsesGroups: boolean;
    load(): Promise<void>;
    welcomed(welcome: import("../protocol.js").Welcome): void;
    #private;
}
