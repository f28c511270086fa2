/**
 * The draft, reply, edit, mentions and files of a conversation or thread. It also sends typing indicators. The draft is stored
 * shortly after a change, and at once by `save`.
 * @param {Client} client
 * @param {string} id
 * @param {{ thread?: string, markup?: boolean, findPeople?: import("./app-people.js").FindPeople }} [options] `markup` as for
 *   `parse`. `findPeople` is the app's directory, for mentions in a room
 * @returns {ComposerView}
 */
export function composerView(client: Client, id: string, { thread, markup, findPeople }?: {
    thread?: string;
    markup?: boolean;
    findPeople?: import("./app-people.js").FindPeople;
}): ComposerView;
/** Whether a composer has files, which a restart would lose. */
export function hasDraftFiles(client: Client): boolean;
export type ComposerView = import("../view.js").View<import("./types.js").ComposerState> & {
    actions: import("./types.js").ComposerActions;
    save: () => void;
};
import type { Client } from "../../index.js";
