// One composer for each conversation and thread, which outlives the screens that show it.

import { ComposerModel } from "./model.js";

/** @import { Client } from "../../index.js" */
/**
 * @typedef {import("../view.js").View<import("./types.js").ComposerState> & {
 *   actions: import("./types.js").ComposerActions, save: () => void }} ComposerView
 */

/** Above this limit, the least recently used composer without subscribers and files is dropped. Its stored draft stays. */
const COMPOSERS_MAX = 100;

/** @type {WeakMap<Client, Map<string, ComposerModel>>} */
const registries = new WeakMap();

/**
 * The draft, reply, edit, mentions and files of a conversation or thread. It also sends typing indicators. The draft is stored
 * shortly after a change, and at once by `save`.
 * @param {Client} client
 * @param {string} id
 * @param {{ thread?: string, markup?: boolean, findPeople?: import("./app-people.js").FindPeople }} [options] `markup` as for
 *   `parse`. `findPeople` is the app's directory, for mentions in a room
 * @returns {ComposerView}
 */
export function composerView(client, id, { thread, markup, findPeople } = {}) {
  /** @type {Map<string, ComposerModel>} */
  const models = registries.get(client) ?? new Map();
  if (!registries.has(client)) {
    registries.set(client, models);
    client.on("deleted", (conversation) => models.forEach((model) => model.clear(conversation.id)));
  }
  const key = `${id} ${thread ?? ""}`;
  const model = models.get(key) ?? new ComposerModel(client, id, thread);
  model.markup = markup ?? model.markup;
  if (findPeople) model.appSearch.findPeople = findPeople;
  models.delete(key);
  for (const [other, it] of models)
    if (models.size >= COMPOSERS_MAX && !it.isWatched && !it.hasFiles) models.delete(other);
  models.set(key, model);
  return { ...model.view, actions: model.actions, save: () => model.save() };
}

/** Whether a composer has files, which a restart would lose. */
export function hasDraftFiles(/** @type {Client} */ client) {
  return [...(registries.get(client)?.values() ?? [])].some((it) => it.hasFiles);
}
