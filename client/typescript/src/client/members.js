// Members of a group that somebody looks at. From then on its events keep them current.

import { asError } from "../errors.js";
import { patiently, report } from "./patience.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Member} Member */

const PAGE = 500;
/** More are not shown: nobody reads a hundred thousand names. */
const PAGES_MAX = 2;

export class Members {
  #me;
  #connection;
  #changed;
  /** @type {Set<string>} */
  #asking = new Set();

  /**
   * @param {{ me: string, connection: Pick<import("./connection.js").Connection, "isOnline" | "request">, changed: () => void }} parts
   */
  constructor({ me, connection, changed }) {
    this.#me = me;
    this.#connection = connection;
    this.#changed = changed;
  }

  async load(/** @type {Conversation} */ conversation) {
    const isWanted = conversation.isGroup && conversation.exists && conversation.isMember && !conversation.members;
    if (!isWanted || conversation.follows || this.#asking.has(conversation.id) || !this.#connection.isOnline) return;
    this.#asking.add(conversation.id);
    try {
      // Events after this are applied again: it does no harm.
      const asOf = conversation.log.lastSeq;
      const query = { conversation_id: conversation.id };
      const group = await patiently(() => this.#connection.request("conversation:get", query));
      const { members, hasMore } = await this.#pages(query);
      conversation.memberCount = hasMore ? group.members : members.length;
      conversation.role = group.role;
      conversation.setMembers(members, hasMore, asOf);
    } catch (error) {
      if (asError(error).code !== "not_found") report("conversation:members", error);
    } finally {
      this.#asking.delete(conversation.id);
      this.#changed();
    }
  }

  /** Fetches the marks again if a member has yet to read the user's last message. Receipts are pushed only for the newest events. */
  async loadMarks(/** @type {Conversation} */ conversation) {
    const { id, kind, log, members } = conversation;
    const ownSeq = log.events.findLast((it) => it.kind === "message" && it.sender_id === this.#me)?.seq ?? 0;
    const isBehind = (/** @type {Member} */ it) => it.user_id !== this.#me && it.joined_seq <= ownSeq && it.read_seq < ownSeq;
    if (kind !== "group" || !conversation.isMember || ![...(members?.values() ?? [])].some(isBehind)) return;
    if (this.#asking.has(id) || !this.#connection.isOnline) return;
    this.#asking.add(id);
    try {
      const page = await this.#pages({ conversation_id: id });
      if (conversation.members === members) conversation.applyMarks(page.members);
    } catch (error) {
      if (asError(error).code !== "not_found") report("conversation:members", error);
    } finally {
      this.#asking.delete(id);
      this.#changed();
    }
  }

  async #pages(/** @type {{ conversation_id: string }} */ query) {
    /** @type {Member[]} */
    const members = [];
    for (let pages = 0; pages < PAGES_MAX; pages++) {
      const after = members.at(-1)?.user_id;
      const page = await patiently(() =>
        this.#connection.request("conversation:members", { ...query, after, limit: PAGE }),
      );
      members.push(...page.members);
      if (!page.has_more) return { members, hasMore: false };
    }
    return { members, hasMore: true };
  }
}
