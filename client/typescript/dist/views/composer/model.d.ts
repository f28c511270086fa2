export const FILES_MAX: 10;
export class ComposerModel {
    /**
     * @param {Client} client
     * @param {string} id
     * @param {string} [thread]
     */
    constructor(client: Client, id: string, thread?: string);
    /** @type {import("../view.js").View<ComposerState>} */
    view: import("../view.js").View<ComposerState>;
    isWatched: boolean;
    /** Whether marks such as backticks have a meaning, which decides what is a mention or a link. */
    markup: boolean;
    appSearch: AppSearch;
    /** @type {ComposerActions} */
    actions: ComposerActions;
    /** Discards the draft of a deleted conversation. */
    clear(conversationId: string): void;
    /** Stores the draft now, and not after a pause in typing. */
    save(): void;
    /** A draft's files are only in memory. */
    get hasFiles(): boolean;
    #private;
}
import type { ComposerState } from "./types.js";
import { AppSearch } from "./app-people.js";
import type { ComposerActions } from "./types.js";
import type { Client } from "../../index.js";
