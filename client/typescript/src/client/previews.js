// Fetches the previews that rows from `sync` lack, with `previews: "onScreen"`. A row that is not on screen gets one
// only if the badge, its settings or its position in the list depend on the preview, or if its preview is outdated.
//
// In either mode, it asks again for a preview that the server has left out, if an unread count depends on it. It also
// asks for one whose count is outdated, as by a block, or old, because retention removes messages without an event.

import { isCountUncertain, isPreviewOutdated } from "../model/summary.js";
import { PageSize } from "./page-size.js";
import { patiently, report } from "./patience.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Row} Row */

/** Previews per request: about a screenful, and about what fits in one reply. */
const PAGE = 20;
/** The pause before counts are asked for again. It doubles, and is up to twice as long by chance. */
const RECOUNT_FIRST_MS = 500;
const RECOUNT_MAX_MS = 60_000;
const COUNT_AGE_MAX_MS = 86_400_000;

const positionOf = (/** @type {Conversation} */ { log, readSeq }) => `${readSeq}-${log.knownSeq}`;

/** Whether the summary and the loaded events together cover all unread messages. */
function isCounted(/** @type {Conversation} */ { log, readSeq, summary, unread }) {
  // The summary has counted the unread messages up to this `seq`.
  const countedSeq = summary?.readSeq === readSeq ? Math.max(readSeq, summary.lastSeq) : readSeq;
  return unread === 0 || countedSeq >= log.knownSeq || (log.last !== null && log.firstSeq <= countedSeq + 1);
}

/** Whether it has had unread messages for a long time since the server last counted them. */
function isCountOld(/** @type {Conversation} */ conversation, /** @type {number} */ nowMs) {
  const { log, readSeq, summary } = conversation;
  const firstUnreadAtMs = log.events[readSeq + 1 - log.firstSeq]?.created_at_ms ?? 0;
  return nowMs - Math.max(summary?.atMs ?? 0, firstUnreadAtMs) > COUNT_AGE_MAX_MS && conversation.unreadVisible > 0;
}

export class Previews {
  #core;
  /**
   * @type {WeakMap<Conversation, string>} each conversation's position when this connection last fetched its preview
   */
  #answered = new WeakMap();
  #isLoading = false;
  #size;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #recountTimer;
  #isRecounting = false;

  /** @param {import("./core.js").Core} core */
  constructor(core) {
    this.#core = core;
    this.#size = new PageSize(core.connection);
  }

  welcomed() {
    this.#answered = new WeakMap();
  }

  /**
   * Whether a conversation's preview still has to be fetched. If the server's reply had none, the client fetches
   * the conversation's events instead, and only `recount` asks again.
   */
  isPending(/** @type {Conversation} */ conversation) {
    const { exists, goneSeq, isMember, log } = conversation;
    if (!this.#core.screen.isActive || !exists || !isMember || log.knownSeq <= goneSeq) return false;
    return this.#isLacking(conversation) && this.#answered.get(conversation) !== positionOf(conversation);
  }

  #isLacking(/** @type {Conversation} */ conversation) {
    const { hasStaleSettings, log, summary } = conversation;
    if ((hasStaleSettings && !summary) || !isCounted(conversation)) return true;
    // A conversation with loaded or stored events needs no preview: `History` keeps those events current.
    if (log.last || this.#core.archive?.continues(conversation)) return false;
    if (summary) return summary.lastSeq < log.knownSeq;
    return conversation.placeAtMs < conversation.lastAtMs || this.#core.screen.hasPreview(conversation);
  }

  /** Fetches the top of the list, and then its names, before the first `sync` occupies a slow link. */
  async loadNewest() {
    const { conversations, names, screen } = this.#core;
    if (!screen.isActive || conversations.all.some((it) => it.summary)) return;
    await this.#fetch({ limit: this.#size.of(PAGE) });
    await names.settled();
  }

  /** Fetches all that are pending, those on screen first. */
  async load() {
    if (this.#isLoading) return;
    const { connection, history, settings } = this.#core;
    this.#isLoading = true;
    for (let next; connection.isOnline && (next = this.#next()).length > 0;) {
      const positions = next.map(positionOf);
      const page = await this.#fetch({ conversation_ids: next.map((it) => it.id) });
      if (!connection.isOnline) break;
      const last = page?.has_more ? next.findIndex(({ id }) => id === page.conversations.at(-1)?.conversation_id) : -1;
      const answered = last < 0 ? next : next.slice(0, last + 1);
      answered.forEach((it, index) => this.#answered.set(it, positions[index]));
      history.preview(answered);
      settings.load();
      this.recount();
    }
    this.#isLoading = false;
  }

  /** Fetches the previews of conversations whose counts are in doubt, after a pause, until there are none. */
  recount(attempt = 0) {
    const isDue = this.#core.connection.isOnline && this.#inDoubt().length > 0;
    if (!isDue || this.#isRecounting || this.#recountTimer !== undefined) return;
    const pauseMs = Math.min(RECOUNT_MAX_MS, RECOUNT_FIRST_MS * 2 ** attempt) * (1 + Math.random());
    this.#recountTimer = setTimeout(async () => {
      this.#recountTimer = undefined;
      this.#isRecounting = true;
      let isAnswered = true;
      const inDoubt = this.#inDoubt();
      for (const ids = inDoubt.map((it) => it.id); isAnswered && ids.length > 0;) {
        isAnswered = Boolean(await this.#fetch({ conversation_ids: ids.splice(0, this.#size.of(PAGE)) }));
      }
      this.#isRecounting = false;
      void this.#core.history.preview(inDoubt.filter((it) => it.summary && isCountUncertain(it)));
      if (isAnswered) this.recount(attempt + 1);
    }, pauseMs);
  }

  disconnected() {
    clearTimeout(this.#recountTimer);
    this.#recountTimer = undefined;
  }

  #inDoubt() {
    const { clock, conversations } = this.#core;
    const nowMs = clock.now();
    const isInDoubt = (/** @type {Conversation} */ it) =>
      !isCounted(it) || isPreviewOutdated(it) || isCountOld(it, nowMs);
    return conversations.all.filter((it) => it.exists && isInDoubt(it) && !this.isPending(it));
  }

  #next() {
    const { conversations, inbox, screen } = this.#core;
    const pending = conversations.all.filter((it) => this.isPending(it)).sort((a, b) => b.lastAtMs - a.lastAtMs);
    const onScreen = pending.filter((it) => screen.hasPreview(it));
    // Syncing the rest of the list comes before fetching previews that are not on screen.
    return (onScreen.length > 0 || inbox.isSyncing ? onScreen : pending).slice(0, this.#size.of(PAGE));
  }

  /** @returns {Promise<{ conversations: Row[], has_more: boolean } | undefined>} */
  async #fetch(/** @type {object} */ query) {
    const { blocks, inbox, intake, screen } = this.#core;
    const digest = blocks.watch();
    try {
      const page = await patiently(() => this.#size.request("conversation:previews", query));
      // A row that contradicts the client's events means that the server was restored from a backup. `sync` handles
      // that.
      if (!page.conversations.every((/** @type {Row} */ row) => intake.row(row, digest()))) void inbox.sync();
      screen.update();
      this.#core.changed();
      return page;
    } catch (error) {
      report("conversation:previews", error);
    }
  }
}
