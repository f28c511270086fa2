// The cluster's features, from the last `welcome`. They are cached for an offline start.

export class Features {
  #key;
  #store;
  /** Whether users may start direct conversations. */
  opensDirect = true;
  createsGroups = true;
  /** Whether users may create groups with the setting `encrypted`. */
  createsEncrypted = false;
  /**
   * @type {import("../protocol.js").EncryptionPolicy} the default policy, for conversations that have none of their own
   */
  encryption = "unset";
  /** @type {import("../protocol.js").UploadRules | undefined} the files that the cluster accepts, if it reports that */
  uploads;
  /** @type {string[]} the fields of the profile that only the app sets: any of `name`, `avatar_url` and `custom` */
  lockedProfileFields = [];
  /** Whether the user is in a team, and so can list its open groups. */
  browsesGroups = false;

  /**
   * @param {string} userKey
   * @param {import("../storage/store.js").Store | null} store
   */
  constructor(userKey, store) {
    this.#key = `tertulia.features.${userKey}`;
    this.#store = store;
  }

  async load() {
    try {
      Object.assign(this, JSON.parse((await this.#store?.get(this.#key)) ?? "{}"));
    } catch {
      // An unreadable cache is harmless: the next `welcome` has the features.
    }
  }

  welcomed(/** @type {import("../protocol.js").Welcome} */ welcome) {
    const before = JSON.stringify(this);
    this.opensDirect = welcome.users_open_direct !== false;
    this.createsGroups = welcome.users_create_groups !== false;
    this.createsEncrypted = welcome.users_require_encryption !== false;
    this.encryption = welcome.encryption ?? "unset";
    this.uploads = welcome.uploads;
    this.lockedProfileFields = welcome.locked_profile_fields ?? [];
    this.browsesGroups = Boolean(welcome.user.team);
    if (JSON.stringify(this) !== before) void this.#store?.set(this.#key, JSON.stringify(this));
  }
}
