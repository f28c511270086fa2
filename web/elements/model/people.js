// Suggests people. `find` gives only users who exist, so a typing error never becomes a person.

import { fold, matches } from "../tertulia-client/text/index.js";

const SUGGESTIONS_MAX = 8;
const ID_BYTES_MAX = 128;

const wordsOf = (/** @type {string} */ text) => fold(text).match(/[\p{L}\p{M}\p{N}]+/gu) ?? [];

/**
 * Whether the whole name was typed.
 * @param {{ name?: string }} user
 * @param {string} typed
 */
export function isNamed({ name = "" }, typed) {
  return wordsOf(name).join() === wordsOf(typed).join();
}

export class People {
  #client;
  #options;

  /**
   * @param {Client} client
   * @param {App["options"]} options
   */
  constructor(client, options) {
    this.#client = client;
    this.#options = options;
  }

  /**
   * Those whom the user has conversations with, then those whom the server finds. Works offline with the former.
   * @param {string} typed
   * @returns {Promise<Profile[]>}
   */
  async find(typed) {
    const answers = await Promise.allSettled(this.#searches(typed));
    const found = answers.flatMap((answer) => (answer.status === "fulfilled" ? answer.value : []));
    for (const user of found) this.#client.met(user);
    const people = new Map([...this.#known(typed), ...found].map((user) => [user.user_id, user]));
    const isExact = (/** @type {Profile} */ user) => Number(isNamed(user, typed));
    return [...people.values()].sort((a, b) => isExact(b) - isExact(a)).slice(0, SUGGESTIONS_MAX);
  }

  /**
   * The user with this id, who may not exist. An app's directory leaves nobody to guess.
   * @returns {Profile[]}
   */
  byId(/** @type {string} */ typed) {
    const isId = /^[^\s\p{C}]+$/u.test(typed) && new TextEncoder().encode(typed).length <= ID_BYTES_MAX;
    return isId && !this.#options.findPeople ? [{ user_id: typed }] : [];
  }

  #known(/** @type {string} */ typed) {
    const ids = this.#client.list().flatMap(({ peerId }) => peerId ?? []);
    return ids
      .map((id) => ({ user_id: id, name: this.#client.nameOf(id) }))
      .filter(({ name }) => name && matches(name, typed));
  }

  /** @returns {Promise<Profile[]>[]} */
  #searches(/** @type {string} */ typed) {
    const { findPeople } = this.#options;
    if (findPeople) return [Promise.resolve(typed).then(findPeople)];
    return clusterSearches(this.#client, typed, typed.trim());
  }
}

/**
 * One by id and one by name. The operator may have switched either off.
 * @param {Client} client
 * @param {string} typed
 * @param {string} userId
 * @returns {Promise<Profile[]>[]}
 */
export function clusterSearches(client, typed, userId) {
  if (client.state !== "online" || wordsOf(typed).length === 0) return [];
  return [
    client.request("profile:get", { user_ids: [userId] }).then(({ users }) => users),
    client.search.people(typed, SUGGESTIONS_MAX),
  ];
}
