export class WatchedStreams {
    /**
     * Sets `wasWatched`, and moves the unread line below such rows. A message keeps its stream's key, so its row is not drawn anew.
     * @param {Row[]} all
     * @param {Client} client
     * @param {Conversation} conversation
     */
    mark(all: Row[], client: Client, conversation: Conversation): Row[];
    #private;
}
import type { Row } from "./rows.js";
import type { Client } from "../index.js";
import type { Conversation } from "../index.js";
