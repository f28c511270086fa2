// Profiles of users: stored on this device. The server does not push changes, so those in use are checked on each
// connection, and every few minutes. The server sends only those that have changed.

import { APP_ID } from "../model/ids.js";
import { patiently, report } from "./patience.js";

/** @typedef {import("../protocol.js").Profile} Profile */

const PROFILES_PER_QUERY = 100;
const KNOWN_MAX = 10_000;
const KEPT_MAX = 1_000;
/** All profiles are one value, and Android cannot read one of more than 2 MB from AsyncStorage. */
const KEPT_URL_MAX = 1_024;
const KEEP_DELAY_MS = 1_000;
const REFRESH_MS = 300_000;

export class Names {
  #connection;
  #conversations;
  #changed;
  #store;
  #inRooms;
  #me;
  #screen;
  #key;
  /** @type {Map<string, Profile>} the oldest first */
  #known = new Map();
  /** @type {Set<string>} */
  #wanted = new Set();
  /** @type {Map<string, number>} when each was asked for on this connection, answered or not */
  #asked = new Map();
  /** @type {Set<string>} users of whom the server has no name */
  #nameless = new Set();
  /** Whether the last attempt to connect has failed. */
  isUnreachable = false;
  /** @type {Set<string>} users whose name came from the server */
  #confirmed = new Set();
  /** @type {Map<string, number>} the server's version of a known profile */
  #versions = new Map();
  /** @type {Set<Promise<void>>} */
  #requests = new Set();
  #keeping = false;

  /**
   * @param {string} userKey
   * @param {{ me?: string, connection: Pick<import("./connection.js").Connection, "isOnline" | "request">,
   *   conversations: import("./conversations.js").Conversations,
   *   store: import("../storage/store.js").Store, changed: () => void,
   *   screen?: Pick<import("./screen.js").Screen, "isActive" | "isPeeking">,
   *   inRooms?: (userId: string) => Profile | undefined }} parts `inRooms` has the writers of watched rooms, who are neither fetched nor stored
   */
  constructor(userKey, { me, connection, conversations, store, changed, screen, inRooms }) {
    this.#me = me;
    this.#screen = screen;
    this.#inRooms = inRooms;
    this.#conversations = conversations;
    this.#connection = connection;
    this.#store = store;
    this.#changed = changed;
    this.#key = `tertulia.names.${userKey}`;
  }

  /** What cannot be read is asked for again. */
  async load() {
    try {
      for (const [user_id, name, more, isConfirmed, version] of JSON.parse((await this.#store.get(this.#key)) ?? "[]")) {
        this.#known.set(user_id, { user_id, ...(name && { name }), ...more });
        if (isConfirmed) this.#confirmed.add(user_id);
        if (Number.isInteger(version)) this.#versions.set(user_id, version);
      }
    } catch {
      this.wipe();
    }
  }

  /** `undefined` while it is not known: then it is asked for. */
  of(/** @type {string} */ userId) {
    const [known, writer] = [this.#known.get(userId), this.#inRooms?.(userId)];
    if (!writer && this.#screen?.isActive && this.#screen.isPeeking) this.prefetch(userId);
    else if (!writer) this.#want(userId);
    return writer?.name && writer.name !== known?.name ? writer : known;
  }

  #isUnknown(/** @type {string} */ userId) {
    return userId !== APP_ID && !this.#known.get(userId)?.name && !this.#nameless.has(userId);
  }

  /** Fetches an unknown name before it is shown, which may be offline. */
  prefetch(/** @type {string | null | undefined} */ userId) {
    if (userId && this.#isUnknown(userId)) this.#want(userId);
  }

  isLoading(/** @type {string} */ userId) {
    if (this.#inRooms?.(userId)) return false;
    this.prefetch(userId);
    return this.#isUnknown(userId) && !this.isUnreachable;
  }

  /** What the app knows of a user, for as long as the server has no name. */
  suggest(/** @type {Profile} */ profile) {
    const known = this.#known.get(profile.user_id);
    if (!known?.name) this.#set({ ...profile, ...known });
  }

  wipe() {
    this.#known.clear();
    this.#versions.clear();
  }

  /** Something came from a user: if nobody knew a name before, now somebody may. */
  heardFrom(/** @type {string} */ userId) {
    if (!this.#known.get(userId)?.name) this.#asked.delete(userId);
  }

  /** Fetches a profile whole, because it has changed or the server now shows more of it. */
  renew(/** @type {string} */ userId) {
    this.#asked.delete(userId);
    this.#versions.delete(userId);
    this.#want(userId);
  }

  welcomed() {
    // A screen reads again what it still shows.
    for (const id of this.#asked.keys()) if (!this.#screen?.isActive || this.#isUnknown(id)) this.#wanted.add(id);
    this.#asked.clear();
    queueMicrotask(() => this.#ask());
  }

  /** Resolves once the profiles that are wanted now are answered, or cannot be. */
  async settled() {
    this.#ask();
    await Promise.all(this.#requests);
  }

  /** Writes down what it learned. */
  async keep() {
    if (!this.#keeping) return;
    this.#keeping = false;
    // A large group's members must not displace the names in the list.
    const peers = new Set(this.#conversations.all.map((it) => it.peerId));
    const all = [...this.#known.values()];
    const kept = [...all.filter((it) => !peers.has(it.user_id)), ...all.filter((it) => peers.has(it.user_id))].slice(-KEPT_MAX);
    const entries = kept.map(({ user_id, name = "", avatar_url: url, merged_into, custom, app_data, bot, disabled, external }) => {
      const avatar_url = url && url.length <= KEPT_URL_MAX ? url : undefined;
      // A profile that is stored in part must be fetched whole.
      const version = avatar_url === url && !custom && !app_data ? this.#versions.get(user_id) : undefined;
      return [user_id, name, { avatar_url, merged_into, bot, disabled, external }, this.#confirmed.has(user_id), ...(version === undefined ? [] : [version])];
    });
    await this.#store.set(this.#key, JSON.stringify(entries));
  }

  /** The server's answer. It takes back a name that it gave, as after an erasure, but not one that the app suggested. */
  learn(/** @type {Profile} */ profile) {
    const { user_id: id, name } = profile;
    this.#versions.delete(id);
    const isReplaced = this.#confirmed.delete(id) || name;
    (name ? this.#confirmed : this.#nameless).add(id);
    this.#set(isReplaced ? profile : { ...this.#known.get(id), ...profile });
  }

  #set(/** @type {Profile} */ { user_id, name, avatar_url, merged_into, custom, app_data, bot, disabled, external }) {
    const known = this.#known.get(user_id);
    const text = JSON.stringify({ user_id, name: name || undefined, avatar_url, merged_into, custom, app_data, bot, disabled, external });
    if (text === JSON.stringify(known ?? { user_id })) return;
    this.#known.delete(user_id);
    this.#known.set(user_id, JSON.parse(text));
    this.#changed();
    const [oldest] = this.#known.keys();
    if (this.#known.size > KNOWN_MAX && oldest !== undefined) {
      this.#known.delete(oldest);
      this.#confirmed.delete(oldest);
      this.#versions.delete(oldest);
    }
    this.#keepSoon();
  }

  #keepSoon() {
    if (this.#keeping) return;
    this.#keeping = true;
    setTimeout(() => this.keep(), KEEP_DELAY_MS);
  }

  #want(/** @type {string} */ userId) {
    // The user's own profile comes with each welcome, and its changes are pushed.
    if (userId === APP_ID || userId === this.#me) return;
    if (this.#wanted.has(userId) || Date.now() - (this.#asked.get(userId) ?? -Infinity) < REFRESH_MS) return;
    this.#wanted.add(userId);
    queueMicrotask(() => this.#ask());
  }

  #ask() {
    const ids = [...this.#wanted].slice(0, PROFILES_PER_QUERY);
    if (ids.length === 0 || !this.#connection.isOnline) return;
    for (const id of ids) {
      this.#wanted.delete(id);
      this.#asked.set(id, Date.now());
    }
    const request = this.#request(ids).finally(() => this.#requests.delete(request));
    this.#requests.add(request);
  }

  async #request(/** @type {string[]} */ ids) {
    try {
      await this.#sync(ids);
    } catch (error) {
      report("profiles", error);
      if (this.#connection.isOnline) for (const id of ids) this.#nameless.add(id);
    }
    this.#changed();
    this.#ask();
  }

  /** For each user, a group in which this device has seen them. The server then need not search for one. */
  #groupsWith(/** @type {string[]} */ ids) {
    const left = new Set(ids);
    const groups = this.#conversations.all.filter(({ isGroup, isMember, members, log, summary }) => {
      if (!isGroup || !isMember || left.size === 0) return false;
      const before = left.size;
      for (const id of left) if (members?.has(id) || summary?.message?.sender_id === id) left.delete(id);
      for (const event of log.events) {
        left.delete(event.sender_id);
        for (const member of event.members ?? []) left.delete(member.user_id);
      }
      return left.size < before;
    });
    return groups.map((it) => it.id);
  }

  async #sync(/** @type {string[]} */ ids) {
    const users = ids.map((id) => ({ user_id: id, version: this.#known.has(id) ? this.#versions.get(id) : undefined }));
    const groups = this.#groupsWith(ids);
    const query = { users, ...(groups.length > 0 && { conversation_ids: groups }) };
    /** @type {{ changed: { profile: Profile, version: number }[], missing?: number[] }} */
    const { changed, missing = [] } = await patiently(() => this.#connection.request("profile:sync", query));
    for (const position of missing) this.learn({ user_id: ids[position] });
    for (const { profile, version } of changed) {
      this.learn(profile);
      if (this.#known.has(profile.user_id)) this.#versions.set(profile.user_id, version);
      this.#keepSoon();
    }
    for (const id of ids) if (!this.#confirmed.has(id)) this.#nameless.add(id);
  }
}
